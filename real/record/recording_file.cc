#include "real/record/recording_file.h"

#include <cerrno>
#include <cstdint>
#include <utility>

#include <fcntl.h>
#include <google/protobuf/message_lite.h>
#include <unistd.h>

#include "protocol/env/check.h"
#include "protocol/env/hash.h"

#include "protocol/link/little_endian.h"

#include "real/wire/system_text.h"

namespace holdfast::real {
namespace {

constexpr std::string_view kMagic = "holdfast-recording 1\n";
constexpr std::size_t kSizeBytes = 4;
constexpr std::size_t kHeadBytes = 16;
// This is the size limit for one message of a recording.  It is generous, because a message holds
// only one input of the member, or the outputs that this input caused.
constexpr std::uint64_t kMessageBytesMax = std::uint64_t{1} << 30;

}  // namespace

tl::expected<std::unique_ptr<RecordingWriter>, std::string> RecordingWriter::create(
    const std::string& path) {
  Descriptor file = open_descriptor(path, O_WRONLY | O_CREAT | O_EXCL);
  if (!file.is_open()) {
    return tl::unexpected(path + ": cannot be created: " + system_text(errno) +
                          (errno == EEXIST ? "; name a file that does not exist yet" : ""));
  }
  if (const int why = write_all(file.get(), kMagic)) {
    ::unlink(path.c_str());
    return tl::unexpected(path + ": cannot be written: " + system_text(why));
  }
  return std::unique_ptr<RecordingWriter>(new RecordingWriter(std::move(file), kMagic.size()));
}

bool RecordingWriter::add(const google::protobuf::MessageLite& message) {
  buffer_.assign(kHeadBytes, '\0');
  if (!message.AppendToString(&buffer_) || buffer_.size() > kMessageBytesMax) {
    errno = EFBIG;
    return false;
  }
  const std::string_view body = std::string_view(buffer_).substr(kHeadBytes);
  std::string head;
  put_number(head, body.size(), kSizeBytes);
  put_number(head, hash_bytes(head), 4);
  put_number(head, hash_bytes(body), 8);
  buffer_.replace(0, kHeadBytes, head);
  const int why = write_all(file_.get(), buffer_);
  if (why == 0) {
    size_ += buffer_.size();
    return true;
  }
  // If the truncation fails too, the reader finds a torn message at the end of the file.
  maybe(::ftruncate(file_.get(), static_cast<off_t>(size_)) == 0);
  errno = why;
  return false;
}

tl::expected<RecordingReader, std::string> RecordingReader::open(const std::string& path) {
  std::ifstream in(path, std::ios::binary | std::ios::ate);
  if (!in) return tl::unexpected(path + ": cannot be read: " + system_text(errno));
  const auto size = static_cast<std::uint64_t>(in.tellg());
  in.seekg(0);
  std::string magic(kMagic.size(), '\0');
  if (!in.read(magic.data(), static_cast<std::streamsize>(magic.size())) || magic != kMagic) {
    return tl::unexpected(path + ": is not a recording (holdfastd --record writes them)");
  }
  RecordingReader reader(path, std::move(in), size);
  reader.at_ = kMagic.size();
  return reader;
}

bool RecordingReader::next(google::protobuf::MessageLite& message) {
  if (at_ == size_ || torn_ || !problem_.empty()) return false;
  const auto read = [&](std::uint64_t bytes) {
    if (bytes > size_ - at_) return false;
    bytes_.resize(bytes);
    at_ += bytes;
    return bool(in_.read(bytes_.data(), static_cast<std::streamsize>(bytes)));
  };
  const std::uint64_t begin = at_;
  const auto damaged = [&] {
    problem_ = path_ + ": the message at byte " + std::to_string(begin) + " is damaged";
    return false;
  };
  const auto cut_off = [&] {
    if (in_.bad()) return damaged();
    torn_ = true;
    return false;
  };
  if (!read(kHeadBytes)) return cut_off();
  std::string_view head = bytes_;
  const std::uint64_t hash_of_size = hash_bytes(head.substr(0, kSizeBytes)) & UINT32_MAX;
  const std::uint64_t size = take_number(head, kSizeBytes);
  if (take_number(head, 4) != hash_of_size) return damaged();
  if (size > kMessageBytesMax) {
    problem_ = path_ + ": the message at byte " + std::to_string(begin) +
               " is larger than the limit of 1 GiB; check that it is the right file";
    return false;
  }
  const std::uint64_t hash = take_number(head, 8);
  if (!read(size)) return cut_off();
  if (hash_bytes(bytes_) != hash || !message.ParseFromString(bytes_)) return damaged();
  return true;
}

bool is_recording(const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  std::string magic(kMagic.size(), '\0');
  return in.read(magic.data(), static_cast<std::streamsize>(magic.size())) && magic == kMagic;
}

}  // namespace holdfast::real
