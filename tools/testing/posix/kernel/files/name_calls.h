#pragma once

// The calls that open files, and those that make, change or remove names.

#include "tools/testing/posix/kernel/files/paths.h"
#include "tools/testing/posix/kernel/pipes.h"

namespace holdfast::posix {

class NameCalls {
 public:
  NameCalls(Threads& threads,
            Descriptors& descriptors,
            RemoteDisk& disk,
            Paths& paths,
            RealFiles& real_files)
      : threads_(threads),
        descriptors_(descriptors),
        disk_(disk),
        paths_(paths),
        real_files_(real_files) {}

  long answer(const SystemCall& call);

  // Makes a plain file, a named pipe or the file of a socket, as `mode` says.
  Paths::Found make_node(const Name& name, mode_t mode) {
    return create(entry_of(name.text, name.directory), mode);
  }

 private:
  using Place = tl::expected<Paths::Place, long>;

  // Resolves a name without following a symbolic link at its end.
  Place entry_of(const char* name, int directory = AT_FDCWD);

  tl::expected<std::shared_ptr<DiskFile>, long> open_file(Name name, int flags, mode_t mode);
  long open(const Name& name, int flags, mode_t mode);
  // Makes a file of the kind that `mode` says.  `target` is for a symbolic link.
  Paths::Found create(const Place& place, mode_t mode, const std::string& target = "");
  long answer_about_nodes(const SystemCall& call);
  long make_directory(const Place& place, mode_t mode);
  long make_symbolic_link(const char* target, const Place& place);
  long link(const Name& from, const Place& to);
  long remove(const Place& place, int flags);
  long rename(const Place& from, const Place& to, unsigned flags);
  long change_directory(const Name& name);

  Threads& threads_;
  Descriptors& descriptors_;
  RemoteDisk& disk_;
  Paths& paths_;
  RealFiles& real_files_;
  // The named pipes that are open, by the numbers of their files.
  std::map<std::int64_t, std::weak_ptr<Pipe>> pipes_;
};

}  // namespace holdfast::posix
