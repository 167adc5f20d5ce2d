#pragma once

// Writes and reads the file of a recording, which is a sequence of Protobuf messages
// (recording.proto).  A recording holds the inputs and outputs of a member's process, so that its
// run can be replayed (recording.h).

#include <cstdint>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <tl/expected.hpp>

#include "real/wire/descriptor.h"

namespace google::protobuf {
class MessageLite;
}

namespace holdfast::real {

class RecordingWriter {
 public:
  // Creates a new file.  The error tells the operator what to do.
  static tl::expected<std::unique_ptr<RecordingWriter>, std::string> create(
      const std::string& path);

  RecordingWriter(const RecordingWriter&) = delete;
  RecordingWriter& operator=(const RecordingWriter&) = delete;

  // Appends a message.  On failure it returns false and sets errno, and the file keeps its earlier
  // contents.
  bool add(const google::protobuf::MessageLite& message);

 private:
  RecordingWriter(Descriptor file, std::uint64_t size) : file_(std::move(file)), size_(size) {}

  Descriptor file_;
  std::uint64_t size_;
  std::string buffer_;
};

class RecordingReader {
 public:
  static tl::expected<RecordingReader, std::string> open(const std::string& path);

  // Reads the next message.  Returns false at the end of the file, and also if the file is damaged
  // here; problem() then describes the damage.
  bool next(google::protobuf::MessageLite& message);

  // A description of the damage, with the file name and the offset; empty if no damage was found.
  const std::string& problem() const { return problem_; }

  // True if the file ends in the middle of a message.  That happens when the process or the machine
  // dies during a write.
  bool torn() const { return torn_; }

 private:
  RecordingReader(std::string path, std::ifstream in, std::uint64_t size)
      : path_(std::move(path)),
        in_(std::move(in)),
        size_(size) {}

  std::string path_;
  std::ifstream in_;
  std::uint64_t size_;
  std::uint64_t at_ = 0;
  std::string bytes_;
  std::string problem_;
  bool torn_ = false;
};

// True if the file begins like a recording.
bool is_recording(const std::string& path);

}  // namespace holdfast::real
