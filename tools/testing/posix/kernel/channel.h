#pragma once

// The messages between the simulator and the process of a simulated machine.  Only one of the two
// runs at a time.  The simulator begins a step by sending an input, and then serves the process's
// requests until the process sends kIdle.

#include <array>
#include <cstdint>
#include <optional>
#include <string>

namespace holdfast::posix {

// kData stands for fdatasync(), and kAll for fsync().
enum class SyncScope : std::uint8_t { kData, kAll };

struct Message {
  // The comment on each kind says what its message carries: first the contents of `numbers`, and
  // then those of `text` and `data`.  If there are both, a semicolon follows the numbers.
  enum class Kind : std::uint64_t {
    // The first message: the program's index, the machine, a real processor; its switches, and a
    // BootSettings.
    kBoot,
    // Inputs.  The first number is the time on the machine's clock.  The last one is not 0 if
    // operations of the disk may fail in this step.
    kTime,
    kFrame,       // the frame
    kDisconnect,  // the other machine
    kCall,        // the call's number and seed; its name and key
    kDiskDone,    // the ticket, an errno
    kSignal,      // the signal
    kKillChild,   // asks to kill one of the processes that a server has started
    kInspect,     // asks for a kStack of each waiting thread

    // Outputs.
    kIdle,      // the time of the next alarm, the number of calls that have not begun
    kSend,      // the receiver; the frame
    kAnswer,    // the call's number and outcome; its output and input
    kEmit,      // the name, and a space before each value
    kRole,      // the role
    kNote,      // an address of code, or 0; the line before and after that place
    kStack,     // 1 if the stack is text; no text, a tools::Stack or its text
    kExit,      // the status
    kCrashed,   // as kStack, with what happened
    kRefused,   // the same
    kLine,      // a LineSource; the line
    kCounted,   // a few words for a line of the summary
    kRealFile,  // the path of a real file that was opened
    // A file is named by Attributes::number, which is valid until its kForget.
    kDescribe,  // a file; its attributes
    kForget,    // a file
    // These requests take time.  Their first number is a ticket, which the simulator sends back in
    // a kDiskDone when the request is complete.
    kDiskWait,
    kSync,           // a file, a SyncScope; its path
    kSyncDirectory,  // a path
    kSyncEverything,

    // The simulator answers these with a kResult only in a step in which disk operations can fail.
    kWrite,    // a file, an offset; the bytes.  The result is their number.
    kResize,   // a file, a size
    kReserve,  // a file, the offset up to which it shall have space

    // The simulator answers these at once with a kResult, which has an errno, further numbers, and
    // bytes.  For the first three kinds, the numbers are the file's size and its count of hard
    // links, and the bytes are its Attributes.
    kLookUp,         // a path
    kOpen,           // a path.  A missing file is made.
    kMakeDirectory,  // a path, as for the next three
    kRemove,
    kRemoveDirectory,
    kList,    // The request's `data` are the first entries, and the result has all.
    kRename,  // two paths, as for the next one
    kLink,
    kRead,   // a file, an offset, a length
    kSpace,  // The result is the number of free bytes, or -1 if there is no limit.
    kResult,
  };

  Kind kind = Kind::kIdle;
  std::array<std::int64_t, 4> numbers{};
  std::string text = {};
  std::string data = {};
};

struct BootSettings {
  // These two keys seed the machine's random choices.  `machine_key` is the same for all boots of
  // the machine, so that a run changes little if shrinking removes a crash from it.
  std::uint64_t machine_key = 0;
  std::uint64_t boot_key = 0;
  // The wall clock is ahead of the monotonic clock by this amount.
  std::int64_t wall_offset_ns = 0;
  // This is not 0 if the run records a timeline or a trace, and so needs the kNote messages.
  std::uint64_t is_traced = 0;
  // This is not 0 if the machine's first process is holdfast's own code, which only starts the
  // executables under test.  Its file operations are then left out of the timeline.
  std::uint64_t only_launches = 0;
  // The machine waits for this time before it starts its program.
  std::int64_t start_delay_ns = 0;
  // This is not 0 if the run waits for this node to be ready.
  std::uint64_t awaits_ready = 0;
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

  // Queues the message.  It is sent at the next call of receive().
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
