#pragma once

// The clients of a run with restores: writers and readers on both machines for clients.  Each keeps
// its client object, and so its id and its connections, until it is given a new file.

#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "protocol/client/cluster_client.h"

#include "scenarios/restores/restore_site.h"

namespace holdfast::scenarios {

class RestoreClients {
 public:
  using Log = properties::HeirsJudge::Log;

  // Starts the clients.  `site` must outlive this object, and must not run after its end.
  explicit RestoreClients(RestoreSite& site);

  // Restarts all clients with a file that names `cluster`.  Readers keep their positions.
  void give_files(std::uint64_t cluster) { file_ = cluster; }

  // Appends once with this client, whose file names the cluster `file`.  Returns true on success.
  bool append(protocol_client::ClusterClient& client, std::uint64_t file, Duration patience);

  // Makes each writer end as soon as `cluster` has acknowledged one of its appends.
  void end_writers(std::uint64_t cluster) { last_cluster_ = cluster; }

  bool have_writers_ended() const { return writers_ == 0; }

  // True if every reader has got to the end of `log`.
  bool have_read(const Log& log) const;
  void check_readers(const Log& log);

  std::uint64_t appends() const { return appends_; }

 private:
  // Returns the options of the client with this number, from the present file.
  protocol_client::ClientOptions options_of(std::uint64_t number) const;
  void keep_streaming(ClientMachine& machine, std::uint64_t number);
  void keep_writing(ClientMachine& machine, std::uint64_t number);
  void keep_reading(ClientMachine& machine, std::uint64_t number, Log& seen);

  RestoreSite& site_;
  std::uint64_t file_ = RestoreSite::kFirstCluster;
  std::optional<std::uint64_t> last_cluster_;
  std::uint64_t appends_ = 0;
  int writers_ = 0;
  std::deque<Log> seen_;
};

}  // namespace holdfast::scenarios
