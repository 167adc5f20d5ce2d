#pragma once

// Keeps the output of a service's save() as values, so that tests can compare and show states.

#include <cstddef>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "protocol/service/snapshot_streams.h"

namespace holdfast::testing {

class SavedValues final : public Sink {
 public:
  // Calls `object.restore()` with these values.  Throws std::runtime_error if it reads more, less
  // or other types.
  template <typename Object>
  void restore_into(Object& object) const {
    Reader reader(*this);
    reader.set_version(version());
    object.restore(reader);
    reader.require_end();
  }

  bool operator==(const SavedValues& other) const { return values_ == other.values_; }

  // Serialises all values.  Different values give different bytes.
  std::string bytes() const;

  // Formats, for a human reader, the values around the first one that differs from `other`.
  std::string text_beside(const SavedValues& other) const;

 private:
  using Value = std::variant<std::uint64_t, std::string>;

  class Reader final : public Source {
   public:
    explicit Reader(const SavedValues& saved) : values_(saved.values_) {}

    bool at_end() const override { return next_ == values_.size(); }

    void require_end() const;

   private:
    std::uint64_t read_number() override { return std::get<0>(take(0)); }

    std::string read_text() override { return std::get<1>(take(1)); }

    const Value& take(std::size_t type);

    const std::vector<Value>& values_;
    std::size_t next_ = 0;
  };

  void write_number(std::uint64_t number) override { values_.emplace_back(number); }

  void write_text(std::string_view text) override { values_.emplace_back(std::string(text)); }

  std::vector<Value> values_;
};

template <typename Object>
SavedValues saved_of(const Object& object, std::uint32_t version) {
  SavedValues saved;
  saved.set_version(version);
  saved.write(object);
  return saved;
}

}  // namespace holdfast::testing
