#pragma once

// A Spool holds the pieces of one snapshot on their way between a service and its log.  The first
// pieces stay in memory.  The others go into a file without a name, so a crash leaves nothing.
// All calls block.

#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/env/files.h"
#include "protocol/env/hash.h"

#include "protocol/service/snapshot_streams.h"

namespace holdfast::protocol_service {

// The size and the checksum of a sequence of pieces.
struct PieceSum {
  std::uint64_t size = 0;
  std::uint64_t checksum = 0;

  void add(std::uint64_t bytes, std::uint64_t hash) {
    size += bytes;
    checksum = mix(checksum, hash);
  }

  bool operator==(const PieceSum&) const = default;
};

class Spool {
 public:
  struct Place {
    // If this is null, all pieces stay in memory.  Otherwise it must outlive the spool.
    Files* files = nullptr;
    std::string folder = {};
    std::uint64_t memory_bytes = 0;
    // If the pieces exceed this size, the spool fails and closes its file.  It still adds up the
    // sizes of further pieces, so that the caller learns how much space was needed.
    std::uint64_t bytes_max = std::numeric_limits<std::uint64_t>::max();
  };

  Spool() = default;

  explicit Spool(Place place) : place_(std::move(place)) {}

  // After an error, add() does nothing and get() returns nothing.
  void add(std::string_view piece);
  std::string get(std::size_t index);

  // Empty, or what has failed and why.
  const std::string& error() const { return error_; }

  // The errno behind error(), or 0.
  int error_number() const { return error_number_; }

  std::size_t pieces() const { return pieces_.size(); }

  const PieceSum& sum() const { return sum_; }

  void check_state() const;

 private:
  struct Piece {
    std::uint64_t offset = 0;
    std::size_t size = 0;
    std::uint64_t hash = 0;
  };

  int open_file();
  void fail(std::string_view action, int code);

  Place place_;
  std::vector<Piece> pieces_;
  // The bytes of the first pieces.
  std::string memory_;
  std::unique_ptr<OpenFile> file_;
  PieceSum sum_;
  std::string error_;
  int error_number_ = 0;
};

// Cuts what a service saves into pieces of `piece_bytes`.
class SpoolSink final : public Sink {
 public:
  // The first pieces have the size `first_bytes`, and that size doubles now and then up to
  // `bytes_max`.  So a test can cut a small state into many pieces, and still write a large state
  // in time.
  SpoolSink(Spool& spool, std::size_t first_bytes, std::size_t bytes_max);

  // Adds the last, shorter piece.
  void finish();

 private:
  void write_number(std::uint64_t number) override;
  void write_text(std::string_view text) override;
  void put(std::string_view bytes);

  Spool& spool_;
  const std::size_t piece_bytes_max_;
  std::size_t piece_bytes_;
  std::string piece_;
};

class SpoolSource final : public Source {
 public:
  explicit SpoolSource(Spool& spool) : spool_(spool), left_(spool.sum().size) {}

  bool at_end() const override { return left_ == 0; }

 private:
  std::uint64_t read_number() override;
  std::string read_text() override;
  // Returns at least one byte, and at most `bytes`.  Requires: !at_end().
  std::string_view take_some(std::uint64_t bytes);

  Spool& spool_;
  std::uint64_t left_;
  std::size_t next_piece_ = 0;
  std::string piece_;
  std::size_t used_ = 0;
};

}  // namespace holdfast::protocol_service
