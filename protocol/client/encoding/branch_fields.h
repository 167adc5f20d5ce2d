#pragma once

// The encoding of a Branch, with which a machine describes itself, its listeners and its readers.

#include <algorithm>
#include <string>
#include <utility>

#include "protocol/client/encoding/fields.h"

namespace holdfast::protocol_client::fields {

inline bool are_addresses(const google::protobuf::RepeatedPtrField<std::string>& in) {
  return in.size() <= kMembersMax && std::ranges::all_of(in, [](const std::string& address) {
           return address.size() <= kAddressMax;
         });
}

inline std::uint64_t whole_ms(Duration time) {
  return static_cast<std::uint64_t>(time.ns() / 1'000'000);
}

inline void print_details(const Branch& in, client::Branch& out) {
  for (const Branch::Gone& gone : in.gone) {
    client::GoneListener& added = *out.add_gone();
    added.set_address(gone.address);
    added.set_since_ms(whole_ms(gone.since));
  }
  for (const ConnectedReader& reader : in.readers) {
    client::ConnectedReader& added = *out.add_readers();
    added.set_name(reader.name);
    added.set_address(reader.address);
    added.set_from(reader.from.value);
    added.set_idle_ms(whole_ms(reader.idle));
  }
  if (in.reader_count != 0) out.set_reader_count(in.reader_count);
  if (!in.files) return;
  client::MachineFiles& files = *out.mutable_files();
  for (const auto& [key, hash] : in.files->values) {
    files.add_keys(key);
    files.add_hashes(hash);
  }
  for (const std::string& key : in.files->pending)
    files.add_pending(key);
  files.set_key(in.files->key);
  files.set_certificate(in.files->certificate);
  files.set_authorities(in.files->authorities);
}

inline bool parse_details(const client::Branch& in, Branch& out) {
  const auto time = [](std::uint64_t ms) {
    return Duration::milliseconds(static_cast<std::int64_t>(ms));
  };
  for (const client::GoneListener& gone : in.gone()) {
    if (!whole(gone) || gone.since_ms() >= kMillisecondsMax) return false;
    out.gone.push_back({gone.address(), time(gone.since_ms())});
  }
  for (const client::ConnectedReader& reader : in.readers()) {
    if (!whole(reader) || !is_position(reader.from()) || reader.idle_ms() >= kMillisecondsMax)
      return false;
    out.readers.push_back(
        {reader.name(), reader.address(), Position{reader.from()}, time(reader.idle_ms())});
  }
  out.reader_count = in.reader_count();
  if (!in.has_files()) return true;
  const client::MachineFiles& files = in.files();
  if (!whole(files) || files.keys_size() != files.hashes_size()) return false;
  out.files = {.pending = {files.pending().begin(), files.pending().end()},
               .key = files.key(),
               .certificate = files.certificate(),
               .authorities = files.authorities()};
  for (int i = 0; i < files.keys_size(); ++i)
    out.files->values[files.keys(i)] = files.hashes(i);
  return true;
}

inline void print(const Branch& in, client::Response& out) {
  client::Branch& branch = *out.mutable_branch();
  branch.set_member(in.member.value);
  branch.set_votes(in.votes);
  if (in.is_listener) branch.set_is_listener(true);
  if (in.roles_digest) branch.set_roles_digest(*in.roles_digest);
  branch.set_format_max(in.format_max);
  if (in.upstream) branch.set_upstream(*in.upstream);
  if (in.depth != 0) branch.set_depth(in.depth);
  if (in.age != Duration()) {
    branch.set_age_ms(static_cast<std::uint64_t>(in.age.ns() / 1'000'000));
  }
  if (in.learned) branch.set_learned(in.learned->value);
  if (!in.waits_for.empty()) branch.set_waits_for(in.waits_for.substr(0, kTextMax));
  for (const std::string& upstream : in.upstreams)
    branch.add_upstreams(upstream);
  for (const Branch::Fed& listener : in.listeners) {
    client::Fed& fed = *branch.add_listeners();
    if (!listener.address.empty()) fed.set_address(listener.address);
    if (!listener.client_address.empty()) fed.set_client_address(listener.client_address);
    if (!listener.http_address.empty()) fed.set_http_address(listener.http_address);
  }
  branch.set_places(in.places);
  print_details(in, branch);
}

inline bool parse(const client::Branch& in, Response& out) {
  const bool known = whole(in) && in.member() <= 255 && is_position(in.learned()) &&
                     in.age_ms() < kMillisecondsMax && in.waits_for().size() <= kTextMax &&
                     are_addresses(in.upstreams()) && in.listeners_size() <= kListenersMax;
  if (!known) return false;
  Branch branch{.member = {static_cast<std::uint8_t>(in.member())},
                .votes = in.votes(),
                .depth = in.depth(),
                .age = Duration::milliseconds(static_cast<std::int64_t>(in.age_ms())),
                .waits_for = in.waits_for(),
                .upstreams = {in.upstreams().begin(), in.upstreams().end()},
                .places = in.places(),
                .format_max = in.format_max()};
  branch.is_listener = in.is_listener();
  if (in.has_roles_digest()) branch.roles_digest = in.roles_digest();
  if (in.has_upstream()) branch.upstream = in.upstream();
  if (in.has_learned()) branch.learned = Position{in.learned()};
  for (const client::Fed& fed : in.listeners()) {
    if (!whole(fed)) return false;
    branch.listeners.push_back({fed.address(), fed.client_address(), fed.http_address()});
  }
  if (!parse_details(in, branch)) return false;
  out.body = std::move(branch);
  return true;
}

}  // namespace holdfast::protocol_client::fields
