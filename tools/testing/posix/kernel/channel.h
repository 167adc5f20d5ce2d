#pragma once

// The messages between the simulator and the process of a simulated machine.  Only one of the two
// runs at a time: the simulator sends the input of a step, and serves the process until kIdle.

#include <array>
#include <cstdint>
#include <optional>
#include <string>

namespace holdfast::posix {

struct Message {
  // The comments list `numbers`, then `text` and `data`.
  enum class Kind : std::uint64_t {
    // The first message: the program's index, the machine; its switches, and a BootSettings.
    kBoot,
    // Inputs.  The first number is the time on the machine's clock.
    kTime,
    kFrame,       // the frame
    kDisconnect,  // the other machine
    kCall,        // the call's number and seed; its name and key
    kDiskDone,    // the ticket, an errno
    kInspect,     // asks for a kStack of each waiting thread

    // Outputs.
    kIdle,     // the time of the next alarm, the number of calls that have not begun
    kSend,     // the receiver; the frame
    kAnswer,   // the call's number and outcome; its output and input
    kEmit,     // the name, and a space before each value
    kRole,     // the role
    kNote,     // an address of code, or 0; the line before and after that place
    kStack,    // no text, a tools::Stack
    kExit,     // the status
    kCrashed,  // what happened, a tools::Stack
    kRefused,  // the same
    kClose,    // a handle
    // These are followed by a kDiskDone with the ticket, their first number.
    kDiskWait,
    kSync,           // a handle
    kSyncDirectory,  // a path

    // These are answered at once by a kResult: an errno, a number; bytes.
    kLookUp,    // a path.  The result is the size, or -1 for a directory.
    kOpen,      // 1 to empty the file; a path.  The result is a handle.
    kRead,      // a handle, an offset, a length
    kWrite,     // a handle, an offset, the file's size; the bytes.  The result is their number.
    kTruncate,  // a handle, a size
    kRemove,    // a path, as for the next three
    kMakeDirectory,
    kRemoveDirectory,
    kList,    // The result has a d_type before each name, and a '/' after it.
    kRename,  // two paths
    kResult,
  };

  Kind kind = Kind::kIdle;
  std::array<std::int64_t, 3> numbers{};
  std::string text = {};
  std::string data = {};
};

struct BootSettings {
  // One key is the same for all boots, so that a run changes little if a crash is removed from it.
  std::uint64_t machine_key = 0;
  std::uint64_t boot_key = 0;
  // The wall clock is ahead of the monotonic clock by this amount.
  std::int64_t wall_offset_ns = 0;
  // This is not 0 if the run records a timeline or a trace, and so needs the notes.
  std::uint64_t is_traced = 0;
};

template <typename Plain>
std::string bytes_of(const Plain& value) {
  return {reinterpret_cast<const char*>(&value), sizeof value};
}

template <typename Plain>
Plain from_bytes(std::string_view bytes) {
  Plain value{};
  bytes.copy(reinterpret_cast<char*>(&value), sizeof value);
  return value;
}

class Channel {
 public:
  // Owns the socket.
  explicit Channel(int socket) : socket_(socket) {}

  ~Channel();

  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;

  // The message leaves with the next call of receive().
  void send(const Message& message);

  // Returns nullopt if the other side has ended.
  std::optional<Message> receive();

 private:
  bool take(std::size_t count, std::string& bytes);

  const int socket_;
  std::string outgoing_;
  std::array<char, 32 << 10> buffer_;
  std::string_view incoming_;
};

}  // namespace holdfast::posix
