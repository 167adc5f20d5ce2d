#pragma once

// C-raft's messages and stored state as words, so that a timeline can show them as they are.

#include <algorithm>
#include <array>
#include <cstring>
#include <string>
#include <vector>

extern "C" {
#include <raft.h>
}

namespace c_raft {

inline constexpr std::array kAddresses{"0", "1", "2", "3", "4", "5", "6", "7"};
inline constexpr std::array<std::string_view, 7> kMessages{
    "", "append?", "append!", "vote?", "vote!", "snapshot?", "timeout_now"};

// A Writer and a Reader take the same list of names and fields.
struct Writer {
  std::string text;

  template <typename Value>
  Writer& operator()(const char* name, const Value& value) {
    text.append(text.empty() ? "" : " ").append(name).append(*name == 0 ? "" : " ");
    if constexpr (std::is_scalar_v<Value>) text += std::to_string(value);
    if constexpr (!std::is_scalar_v<Value>) text += value;
    return *this;
  }
};

struct Reader {
  std::string_view rest;

  std::string word() {
    std::string text(rest.substr(0, rest.find(' ')));
    rest.remove_prefix(std::min(text.size() + 1, rest.size()));
    return text;
  }

  template <typename Value>
  Reader& operator()(const char* name, Value& value) {
    if (*name != 0) word();
    if constexpr (std::is_scalar_v<Value>) value = static_cast<Value>(std::stoull(word()));
    if constexpr (!std::is_scalar_v<Value>) value = word();
    return *this;
  }

  std::vector<std::string> words() {
    std::vector<std::string> all;
    while (!rest.empty())
      all.push_back(word());
    return all;
  }
};

template <typename Io>
void fields(Io& io, raft_message& message) {
  io("from", message.server_id)("term", message.request_vote.term);
  if (auto& m = message.append_entries; message.type == RAFT_IO_APPEND_ENTRIES)
    io("after", m.prev_log_index)("of_term", m.prev_log_term)("commit", m.leader_commit);
  if (auto& m = message.append_entries_result; message.type == RAFT_IO_APPEND_ENTRIES_RESULT)
    io("rejected", m.rejected)("last", m.last_log_index);
  if (auto& m = message.request_vote; message.type == RAFT_IO_REQUEST_VOTE)
    io("for", m.candidate_id)("last", m.last_log_index)("of_term", m.last_log_term);
  if (auto& m = message.request_vote_result; message.type == RAFT_IO_REQUEST_VOTE_RESULT)
    io("granted", m.vote_granted)("pre_vote", m.pre_vote);
  if (auto& m = message.install_snapshot; message.type == RAFT_IO_INSTALL_SNAPSHOT)
    io("last", m.last_index)("of_term", m.last_term)("roles_at", m.conf_index);
}

inline std::string text_of(const raft_buffer& buffer) {
  return {static_cast<const char*>(buffer.base), buffer.len};
}

inline raft_buffer buffer_of(const std::string& text) {
  return {std::memcpy(raft_malloc(text.size()), text.data(), text.size()), text.size()};
}

// A configuration has a letter for each node: v for a voter, s for a standby.
inline std::string text_of(const raft_configuration& configuration) {
  std::string roles;
  for (unsigned i = 0; i < configuration.n; ++i)
    roles += configuration.servers[i].role == RAFT_VOTER ? 'v' : 's';
  return roles;
}

inline raft_configuration configuration_of(const std::string& roles) {
  raft_configuration all{};
  for (std::size_t id = 1; id <= roles.size(); ++id)
    raft_configuration_add(
        &all, id, kAddresses[id], roles[id - 1] == 'v' ? RAFT_VOTER : RAFT_STANDBY);
  return all;
}

// An entry is its term and its content, such as 3:a=<7>, 3:barrier or 3:roles=vvs.
inline std::string text_of(const raft_entry& entry) {
  const std::string bytes = text_of(entry.buf);
  std::string text = std::to_string(entry.term) + ":";
  if (entry.type != RAFT_CHANGE) return text + (entry.type == RAFT_BARRIER ? "barrier" : bytes);
  text += "roles=";
  // After a version and a count, each node has an id, an address of two bytes, and its role.
  for (int i = 1; i <= bytes[1]; ++i)
    text += bytes[8 + 11 * i] == RAFT_VOTER ? 'v' : 's';
  return text;
}

inline raft_entry* entries_of(const std::vector<std::string>& words) {
  if (words.empty()) return nullptr;
  auto* const entries = static_cast<raft_entry*>(raft_calloc(words.size(), sizeof(raft_entry)));
  void* const batch = raft_malloc(1);
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string content = words[i].substr(words[i].find(':') + 1);
    entries[i] = {std::stoull(words[i]), RAFT_COMMAND, buffer_of(content), batch};
    if (content == "barrier") entries[i].type = RAFT_BARRIER;
    if (!content.starts_with("roles=")) continue;
    const raft_configuration roles = configuration_of(content.substr(6));
    raft_configuration_encode(&roles, &entries[i].buf);
    entries[i].type = RAFT_CHANGE;
  }
  return entries;
}

inline std::string text_of(raft_message message) {
  Writer out{std::string(kMessages[message.type])};
  fields(out, message);
  for (unsigned i = 0;
       message.type == RAFT_IO_APPEND_ENTRIES && i < message.append_entries.n_entries;
       ++i)
    out("", text_of(message.append_entries.entries[i]));
  if (const auto& m = message.install_snapshot; message.type == RAFT_IO_INSTALL_SNAPSHOT)
    out("", text_of(m.conf))("", text_of(m.data));
  return out.text;
}

inline raft_message message_of(std::string_view text) {
  Reader in{text};
  raft_message message{};
  message.type =
      static_cast<unsigned short>(std::ranges::find(kMessages, in.word()) - kMessages.begin());
  fields(in, message);
  message.server_address = kAddresses[message.server_id];
  const std::vector<std::string> rest = in.words();
  if (message.type == RAFT_IO_APPEND_ENTRIES) {
    message.append_entries.entries = entries_of(rest);
    message.append_entries.n_entries = static_cast<unsigned>(rest.size());
  } else if (message.type == RAFT_IO_INSTALL_SNAPSHOT) {
    message.install_snapshot.conf = configuration_of(rest[0]);
    message.install_snapshot.data = buffer_of(rest[1]);
  }
  return message;
}

// The state that a node keeps on its disk.
struct Stored {
  raft_term term = 1;
  raft_id vote = 0;
  raft_snapshot snapshot{};
  std::string snapshot_roles;
  std::string snapshot_data;
  raft_index first = 1;
  std::vector<std::string> log{"1:roles=vvv"};

  explicit Stored(std::string_view text) {
    if (text.empty()) return;
    Reader in{text};
    head(in);
    log = in.words();
  }

  template <typename Io>
  void head(Io& io) {
    io("term", term)("vote", vote)("snapshot", snapshot.index);
    if (snapshot.index != 0)
      io("", snapshot.term)("", snapshot.configuration_index)("", snapshot_roles)("",
                                                                                  snapshot_data);
    io("log_from", first);
  }

  std::string text() {
    Writer out;
    head(out);
    for (const std::string& entry : log)
      out("", entry);
    return out.text;
  }

  raft_snapshot* copy_snapshot() const {
    if (snapshot.index == 0) return nullptr;
    auto* const copy = new (raft_malloc(sizeof(raft_snapshot))) raft_snapshot(snapshot);
    copy->configuration = configuration_of(snapshot_roles);
    copy->bufs = new (raft_malloc(sizeof(raft_buffer))) raft_buffer(buffer_of(snapshot_data));
    copy->n_bufs = 1;
    return copy;
  }
};

}  // namespace c_raft
