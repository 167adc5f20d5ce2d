#pragma once

// Pipes and event counters, with which the threads and processes of one machine wake each other.

#include "tools/testing/posix/kernel/descriptors.h"

namespace holdfast::posix {

struct Pipe {
  std::size_t room() const { return capacity - std::min(capacity, bytes.size()); }

  void put(std::string_view more);
  void drop(std::size_t count);

  std::string bytes;
  std::size_t capacity = 64 << 10;
  // The ends that are open now, and all that have ever been opened.
  int readers = 0;
  int writers = 0;
  std::uint64_t readers_opened = 0;
  std::uint64_t writers_opened = 0;
  // `arrivals` counts the events that wake a reader, and `departures` those that wake a writer.
  std::uint64_t arrivals = 0;
  std::uint64_t departures = 0;
};

struct PipeEnd final : Description {
  PipeEnd(std::shared_ptr<Pipe> its_pipe, int access);
  ~PipeEnd() override;

  long read(std::span<char> to) override;
  long write(std::string_view bytes) override;
  unsigned events() const override;
  std::uint64_t wake_ups(unsigned wanted) const override;

  std::string_view unread() const override { return pipe->bytes; }

  mode_t type() const override { return S_IFIFO; }

  const std::shared_ptr<Pipe> pipe;
  // The writers that had come and gone before this end was opened.  They cause no POLLHUP.
  const std::uint64_t earlier_writers;
};

// Opens an end of a named pipe, as open() does with these flags, and so may wait for the other end.
long open_pipe(const std::shared_ptr<Pipe>& pipe,
               int flags,
               Threads& threads,
               Descriptors& descriptors);

long answer_about_pipes(const SystemCall& call, Descriptors& descriptors);

}  // namespace holdfast::posix
