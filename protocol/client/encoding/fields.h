#pragma once

// The frames, limits and fields that requests and responses have in common.

#include <cstring>
#include <limits>
#include <utility>

#include "protocol/env/check.h"
#include "protocol/env/hash.h"

#include "protocol/client/client.pb.h"
#include "protocol/client/codec.h"

namespace holdfast::protocol_client::fields {

inline constexpr std::size_t kChecksumBytes = 8;
inline constexpr std::size_t kMessageMax = std::numeric_limits<int>::max();
// The maximum size of a text for people, such as an error message.
inline constexpr std::size_t kTextMax = 2048;

// The limit on a number of milliseconds in a message, chosen so that the number fits a Duration.
inline constexpr std::uint64_t kMillisecondsMax = 1'000'000'000'000;

inline tl::unexpected<std::string> refuse(std::string_view where, std::string_view why) {
  return tl::unexpected(std::string(where).append(" ").append(why));
}

// Returns an empty message that belongs to this thread.  Reusing it saves most allocations.
template <typename Message>
Message& scratch() {
  // lint: allow(thread_local) cleared before each use, so it keeps memory and no state
  thread_local Message message;
  message.Clear();
  return message;
}

template <typename Message>
std::string frame_of(const Message& message) {
  const std::size_t size = message.ByteSizeLong();
  HOLDFAST_REQUIRE(size <= kMessageMax, size);
  std::string out(kChecksumBytes + size, '\0');
  message.SerializeWithCachedSizesToArray(reinterpret_cast<std::uint8_t*>(out.data()) +
                                          kChecksumBytes);
  const std::uint64_t sum = hash_bytes(std::string_view(out).substr(kChecksumBytes));
  std::memcpy(out.data(), &sum, kChecksumBytes);
  return out;
}

// Parses `frame` into `message`.  Returns "" on success, and otherwise what is wrong with the
// frame.
template <typename Message>
std::string_view read_frame(std::string_view frame, Message& message) {
  if (frame.size() < kChecksumBytes) return "is shorter than its checksum";
  if (frame.size() > kMessageMax) return "is larger than 2 GiB";
  std::uint64_t sum = 0;
  std::memcpy(&sum, frame.data(), kChecksumBytes);
  frame.remove_prefix(kChecksumBytes);
  if (hash_bytes(frame) != sum) return "does not match its checksum";
  if (!message.ParsePartialFromArray(frame.data(), static_cast<int>(frame.size()))) {
    return "is not a Protocol Buffers message";
  }
  return "";
}

template <typename Message>
bool whole(const Message& message) {
  return message.IsInitialized() && message.unknown_fields().empty();
}

inline constexpr std::string_view kPartial =
    "lacks a required field, or has one that this release does not know";

inline bool is_position(std::uint64_t value) {
  return Position{value} <= Position::max();
}

inline std::optional<RestoreGaps> gaps_of(
    const google::protobuf::RepeatedField<std::uint64_t>& in) {
  return RestoreGaps::of_numbers({in.data(), in.data() + in.size()});
}

inline bool is_member(std::uint32_t value) {
  return value >= 1 && value <= 255;
}

inline constexpr int kMembersMax = 255;
// The maximum number of listeners at one machine.
inline constexpr int kListenersMax = 4096;
// The maximum size of an address, which is a host name and a port.
inline constexpr std::size_t kAddressMax = 300;

template <typename Added>
void print_members(const std::vector<ListedClient>& members, const Added& added) {
  for (const ListedClient& member : members) {
    client::ListedMember& out = *added();
    out.set_id(member.id.value);
    if (!member.address.empty()) out.set_address(member.address);
    if (!member.client_address.empty()) out.set_client_address(member.client_address);
    if (!member.http_address.empty()) out.set_http_address(member.http_address);
    if (!member.grpc_address.empty()) out.set_grpc_address(member.grpc_address);
  }
}

inline std::optional<ListedClient> listed_client(const client::ListedMember& in) {
  if (!whole(in) || in.id() > 255 || in.address().size() > kAddressMax ||
      in.client_address().size() > kAddressMax || in.http_address().size() > kAddressMax ||
      in.grpc_address().size() > kAddressMax) {
    return std::nullopt;
  }
  return ListedClient{.id = {static_cast<std::uint8_t>(in.id())},
                      .address = in.address(),
                      .client_address = in.client_address(),
                      .http_address = in.http_address(),
                      .grpc_address = in.grpc_address()};
}

inline bool parse_members(const google::protobuf::RepeatedPtrField<client::ListedMember>& in,
                          std::vector<ListedClient>& out) {
  for (const client::ListedMember& member : in) {
    auto read = listed_client(member);
    if (!read) return false;
    out.push_back(std::move(*read));
  }
  return in.size() <= kMembersMax;
}

template <typename Message>
void set_key(const IdempotencyKey& key, Message& out) {
  if (key == IdempotencyKey{}) return;
  out.set_key_client(key.client);
  out.set_key_sequence(key.sequence);
}

template <typename Message>
IdempotencyKey key_of(const Message& in) {
  return {in.key_client(), in.key_sequence()};
}

}  // namespace holdfast::protocol_client::fields
