#pragma once

// The streams through which a service saves and restores its state (docs/program/services.md).
//
//   void save(holdfast::Sink& out) const { out.write(balances_, fees_); }
//   void restore(holdfast::Source& in) { in.read(balances_, fees_); }
//
// write() and read() take integers, enums, floating-point numbers, strings, optionals, pairs,
// tuples, standard containers of all these, and classes that have save() and restore() themselves.
// The bytes do not depend on the machine, or on the order within an unordered container.

#include <algorithm>
#include <bit>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <ranges>
#include <stdexcept>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

namespace holdfast {
namespace internal {

template <typename T>
concept IsOptional = std::same_as<T, std::optional<typename T::value_type>>;

template <typename T>
concept IsTuple = requires {
  std::tuple_size<T>::value;
};

template <typename T>
concept IsMap = requires {
  typename T::mapped_type;
};

template <typename T>
concept IsUnordered = requires {
  typename T::hasher;
};

// The unsigned integer that has the size of a floating-point type.
template <typename T>
using BitsOf = std::conditional_t<sizeof(T) == 4, std::uint32_t, std::uint64_t>;

}  // namespace internal

class Sink {
 public:
  virtual ~Sink() = default;

  template <typename... Values>
  void write(const Values&... values) {
    (write_one(values), ...);
  }

  // The version of the service whose layout save() must write.
  std::uint32_t version() const { return version_; }

  // The library calls this before save().
  void set_version(std::uint32_t version) { version_ = version; }

 protected:
  virtual void write_number(std::uint64_t number) = 0;
  virtual void write_text(std::string_view text) = 0;

 private:
  template <typename T>
  void write_one(const T& value) {
    if constexpr (requires { value.save(*this); }) {
      value.save(*this);
    } else if constexpr (std::integral<T> || std::is_enum_v<T>) {
      write_number(static_cast<std::uint64_t>(value));
    } else if constexpr (std::floating_point<T>) {
      write_number(std::bit_cast<internal::BitsOf<T>>(value));
    } else if constexpr (std::convertible_to<const T&, std::string_view>) {
      write_text(value);
    } else if constexpr (internal::IsOptional<T>) {
      write(value.has_value());
      if (value) write(*value);
    } else if constexpr (internal::IsTuple<T>) {
      std::apply([this](const auto&... parts) { this->write(parts...); }, value);
    } else if constexpr (internal::IsUnordered<T>) {
      write_sorted(value);
    } else if constexpr (std::ranges::sized_range<const T>) {
      write_number(std::ranges::size(value));
      for (const auto& element : value)
        write(element);
    } else {
      static_assert(sizeof(T) == 0, "give this type `void save(holdfast::Sink&) const`");
    }
  }

  template <typename T>
  void write_sorted(const T& container) {
    std::vector<const typename T::value_type*> elements;
    elements.reserve(container.size());
    for (const auto& element : container)
      elements.push_back(&element);
    std::ranges::sort(elements, [](const auto* one, const auto* other) {
      if constexpr (internal::IsMap<T>) {
        return one->first < other->first;
      } else {
        return *one < *other;
      }
    });
    write_number(elements.size());
    for (const auto* element : elements)
      write(*element);
  }

  std::uint32_t version_ = 1;
};

class Source {
 public:
  virtual ~Source() = default;

  // Replaces each of `values` by the next value that save() wrote.  Throws std::runtime_error if
  // the snapshot has no such value, or a number does not fit.
  template <typename... Values>
  void read(Values&... values) {
    (read_one(values), ...);
  }

  // True if everything has been read.  A newer class can so accept an older, shorter snapshot.
  virtual bool at_end() const = 0;

  // The value that Sink::version() had when the snapshot was written.
  std::uint32_t version() const { return version_; }

  // The library calls this before restore().
  void set_version(std::uint32_t version) { version_ = version; }

 protected:
  virtual std::uint64_t read_number() = 0;
  virtual std::string read_text() = 0;

 private:
  template <typename T>
  void read_one(T& value) {
    if constexpr (requires { value.restore(*this); }) {
      value.restore(*this);
    } else if constexpr (std::integral<T> || std::is_enum_v<T>) {
      value = static_cast<T>(read_bits(8 * sizeof(T)));
    } else if constexpr (std::floating_point<T>) {
      value = std::bit_cast<T>(static_cast<internal::BitsOf<T>>(read_bits(8 * sizeof(T))));
    } else if constexpr (std::same_as<T, std::string>) {
      value = read_text();
    } else if constexpr (internal::IsOptional<T>) {
      value.reset();
      if (read_number() != 0) value = take<typename T::value_type>();
    } else if constexpr (internal::IsTuple<T>) {
      std::apply([this](auto&... parts) { this->read(parts...); }, value);
    } else if constexpr (requires { value.clear(); }) {
      value.clear();
      for (std::uint64_t left = read_number(); left > 0; --left)
        value.insert(value.end(), take_element<T>());
    } else {
      static_assert(sizeof(T) == 0, "give this type `void restore(holdfast::Source&)`");
    }
  }

  // The snapshot does not say whether a number had a sign, so either reading of it may fit.
  std::uint64_t read_bits(std::size_t bits) {
    const std::uint64_t number = read_number();
    if (bits >= 64 || number >> bits == 0 || ~number >> (bits - 1) == 0) return number;
    throw std::runtime_error("it reads the number " + std::to_string(number) + " into a field of " +
                             std::to_string(bits) + " bits; use the type that save() has written");
  }

  template <typename T>
  T take() {
    T value{};
    read(value);
    return value;
  }

  template <typename T>
  auto take_element() {
    if constexpr (internal::IsMap<T>) {
      return take<std::pair<typename T::key_type, typename T::mapped_type>>();
    } else {
      return take<typename T::value_type>();
    }
  }

  std::uint32_t version_ = 1;
};

}  // namespace holdfast
