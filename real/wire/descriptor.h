#pragma once

// The owner of a file descriptor.  Everything is inline so that the simulator's programs can use it
// without linking this folder's library, which needs TLS.

#include <array>
#include <cerrno>
#include <string>
#include <string_view>
#include <utility>

#include <fcntl.h>
#include <tl/expected.hpp>
#include <unistd.h>

namespace holdfast::real {

// Closes its descriptor when it is destroyed or assigned to.  No method changes errno, so a caller
// can still read the error of an earlier call afterwards.
class Descriptor {
 public:
  Descriptor() = default;

  // Takes the result of a call such as socket().  After a failed call, is_open() is false.
  explicit Descriptor(int number) : number_(number) {}

  Descriptor(Descriptor&& other) noexcept : number_(other.release()) {}

  Descriptor& operator=(Descriptor&& other) noexcept {
    const Descriptor old(std::exchange(number_, other.release()));
    return *this;
  }

  ~Descriptor() { close(); }

  bool is_open() const { return number_ >= 0; }

  int get() const { return number_; }

  // Returns the descriptor, which the caller must now close.
  int release() { return std::exchange(number_, -1); }

  // Closes the descriptor now, if it is open.  Returns 0, or an errno value.  Check the result
  // after a write without a sync: a network file system may report a full disk only here.
  int close() {
    const int before = errno;
    const int error = is_open() && ::close(release()) != 0 ? errno : 0;
    errno = before;
    return error;
  }

 private:
  int number_ = -1;
};

// Calls open() with O_CLOEXEC added, so that no child program inherits the file.  If the result is
// not open, errno says why.
inline Descriptor open_descriptor(const std::string& path, int flags, mode_t mode = 0600) {
  return Descriptor(::open(path.c_str(), flags | O_CLOEXEC, mode));
}

struct Pipe {
  Descriptor read_end;
  Descriptor write_end;
};

// Both ends have O_CLOEXEC.  The error is an errno value.
inline tl::expected<Pipe, int> make_pipe() {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return tl::unexpected(errno);
  return Pipe{Descriptor(ends[0]), Descriptor(ends[1])};
}

// Writes all of `bytes` to a blocking descriptor.  Returns 0, or an errno value; a part may have
// been written then.
[[nodiscard]] inline int write_all(int file, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = ::write(file, bytes.data(), bytes.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return errno;
    bytes.remove_prefix(static_cast<std::size_t>(written));
  }
  return 0;
}

}  // namespace holdfast::real
