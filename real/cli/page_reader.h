#pragma once

// Reads the pages of a range from one machine, ahead of the caller.  A page says where the next one
// begins, so on one connection the machine and the reader would wait for each other in turns.  A
// range with a known end is therefore split into parts of half a page, which two connections ask
// for alternately.

#include <cstdint>
#include <deque>
#include <optional>

#include "real/client/client.h"

namespace holdfast::tools {

class PageReader {
 public:
  struct Range {
    // The last position to read.  Without it, the read goes on until the machine has no more.
    std::optional<Position> to;
    // The machine is known to have learned the log up to this position.
    std::optional<Position> learned;
  };

  // `client` must outlive this object.  `timeout` applies to each page, which may take up to
  // `page_time_max` while it keeps arriving.
  PageReader(real::Client& client,
             real::Address at,
             Range range,
             Duration timeout,
             Duration page_time_max);

  // Asks for the entries after `page`, which is the first page or the last result of next().
  // Returns false if the range has no more positions.
  bool ask_after(const real::Entries& page);

  // Returns the next page.  Requires: ask_after() has just returned true.
  real::ClientResult<real::Entries> next();

 private:
  struct Part {
    real::Client* client;
    real::ReadRequest range;
  };

  Part ask(real::Client& client, const real::ReadRequest& range);

  real::Client& first_;
  real::Client second_;
  const real::Address at_;
  const std::optional<Position> to_;
  const Duration timeout_;
  const Duration page_time_max_;
  bool splits_;
  // How many parts are requested at a time.  It is 1 until the second connection has answered,
  // because the machine could refuse that connection, and 2 from then on.
  std::size_t parts_max_ = 1;
  std::deque<Part> asked_;
};

}  // namespace holdfast::tools
