#include "protocol/service/spool.h"

#include <algorithm>
#include <cerrno>
#include <optional>
#include <stdexcept>
#include <system_error>

#include "protocol/env/check.h"

#include "protocol/service/records.h"

namespace holdfast::protocol_service {
namespace {

[[noreturn]] void throw_mismatch() {
  throw std::runtime_error("it reads more than save() wrote, or values of other types");
}

}  // namespace

void Spool::add(std::string_view piece) {
  if (sum_.size + piece.size() > place_.bytes_max) {
    sum_.size += piece.size();
    file_.reset();
    error_ = "the snapshot does not fit";
  }
  if (!error_.empty()) return;
  if (file_ == nullptr &&
      (place_.files == nullptr || memory_.size() + piece.size() <= place_.memory_bytes)) {
    memory_ += piece;
  } else {
    if (const int code = file_ == nullptr ? open_file() : 0) return fail("create", code);
    if (const int code = file_->write(sum_.size - memory_.size(), piece))
      return fail("write", code);
  }
  pieces_.push_back({sum_.size, piece.size(), hash_bytes(piece)});
  sum_.add(piece.size(), pieces_.back().hash);
}

std::string Spool::get(std::size_t index) {
  if (!error_.empty()) return "";
  const Piece& piece = pieces_.at(index);
  if (piece.offset < memory_.size()) return memory_.substr(piece.offset, piece.size);
  std::string bytes(piece.size, '\0');
  std::size_t got = 0;
  int code = piece.size == 0
                 ? 0
                 : file_->read(piece.offset - memory_.size(), bytes.size(), bytes.data(), &got);
  if (code == 0 && (got != piece.size || hash_bytes(bytes) != piece.hash)) code = EIO;
  if (code == 0) return bytes;
  fail("read", code);
  return "";
}

void Spool::check_state() const {
  PieceSum counted;
  for (const Piece& piece : pieces_) {
    HOLDFAST_CHECK(piece.offset == counted.size, piece.offset, counted.size);
    counted.add(piece.size, piece.hash);
  }
  HOLDFAST_CHECK(!error_.empty() || counted == sum_, counted.size, sum_.size);
  HOLDFAST_CHECK(place_.files == nullptr || memory_.size() <= place_.memory_bytes, memory_.size());
  HOLDFAST_CHECK(error_number_ == 0 || !error_.empty(), error_number_);
}

int Spool::open_file() {
  HOLDFAST_REQUIRE(place_.files != nullptr && file_ == nullptr);
  Files& files = *place_.files;
  const std::string path = place_.folder + "/spool";
  if (!files.exists(place_.folder)) {
    if (const int code = files.make_directory(place_.folder)) return code;
  }
  const int code = files.open(path, Opening::kEmpty, &file_);
  return code != 0 ? code : files.remove(path);
}

void Spool::fail(std::string_view action, int code) {
  error_number_ = code;
  error_ = "cannot " + std::string(action) + " a temporary file in " + place_.folder + ": " +
           std::generic_category().message(code);
}

SpoolSink::SpoolSink(Spool& spool, std::size_t first_bytes, std::size_t bytes_max)
    : spool_(spool),
      piece_bytes_max_(bytes_max),
      piece_bytes_(std::min(first_bytes, bytes_max)) {}

void SpoolSink::finish() {
  constexpr std::size_t kPiecesOfOneSize = 32;
  if (piece_.empty()) return;
  spool_.add(piece_);
  piece_.clear();
  if (spool_.pieces() % kPiecesOfOneSize == 0)
    piece_bytes_ = std::min(2 * piece_bytes_, piece_bytes_max_);
}

void SpoolSink::write_number(std::uint64_t number) {
  std::string bytes;
  put_varint(number, bytes);
  put(bytes);
}

void SpoolSink::write_text(std::string_view text) {
  write_number(text.size());
  put(text);
}

void SpoolSink::put(std::string_view bytes) {
  while (!bytes.empty()) {
    const std::string_view part = bytes.substr(0, piece_bytes_ - piece_.size());
    piece_ += part;
    bytes.remove_prefix(part.size());
    if (piece_.size() == piece_bytes_) finish();
  }
}

std::uint64_t SpoolSource::read_number() {
  const auto number = take_varint([this]() -> std::optional<std::uint8_t> {
    if (at_end()) return std::nullopt;
    return static_cast<std::uint8_t>(take_some(1).front());
  });
  if (!number) throw_mismatch();
  return *number;
}

std::string SpoolSource::read_text() {
  const std::uint64_t size = read_number();
  if (size > left_) throw_mismatch();
  std::string text;
  text.reserve(size);
  while (text.size() < size)
    text += take_some(size - text.size());
  return text;
}

std::string_view SpoolSource::take_some(std::uint64_t bytes) {
  while (used_ == piece_.size()) {
    piece_ = spool_.get(next_piece_++);
    used_ = 0;
    if (!spool_.error().empty()) throw std::runtime_error(spool_.error());
  }
  const std::string_view part = std::string_view(piece_).substr(used_, bytes);
  used_ += part.size();
  left_ -= part.size();
  return part;
}

}  // namespace holdfast::protocol_service
