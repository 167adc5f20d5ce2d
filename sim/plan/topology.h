#pragma once

// Sets of nodes and of directed links of one simulated world, whose nodes are numbered from 1.

#include <cstdint>
#include <string>
#include <vector>

#include "protocol/env/byte_set.h"
#include "protocol/env/check.h"
#include "protocol/env/node_id.h"

namespace holdfast::sim {

// As many as a NodeId tells apart.
inline constexpr int kMaxNodes = 255;

// 0 to kMaxNodes - 1.
constexpr unsigned index_of(NodeId node) {
  HOLDFAST_REQUIRE(node.value >= 1, node);
  return node.value - 1u;
}

constexpr NodeId node_at(unsigned index) {
  return NodeId{static_cast<std::uint8_t>(index + 1)};
}

struct NodeSet {
  ByteSet indexes;

  constexpr NodeSet() = default;

  explicit constexpr NodeSet(ByteSet of) : indexes(of) {}

  // Bit 0 is node 1.
  explicit constexpr NodeSet(std::uint64_t bits) : indexes(bits) {}

  // Nodes 1 to `count`.
  static constexpr NodeSet first(int count) {
    return NodeSet(ByteSet::below(static_cast<std::size_t>(count)));
  }

  static constexpr NodeSet of(NodeId node) { return NodeSet(ByteSet::of(index_of(node))); }

  constexpr bool contains(NodeId node) const { return indexes.contains(index_of(node)); }

  constexpr int size() const { return indexes.size(); }

  constexpr bool empty() const { return indexes.empty(); }

  constexpr bool operator==(const NodeSet&) const = default;

  constexpr NodeSet operator|(const NodeSet& other) const {
    return NodeSet(indexes | other.indexes);
  }

  constexpr NodeSet operator&(const NodeSet& other) const {
    return NodeSet(indexes & other.indexes);
  }

  constexpr NodeSet operator-(const NodeSet& other) const {
    return NodeSet(indexes - other.indexes);
  }
};

template <typename Visit>
void for_each_node(const NodeSet& nodes, Visit&& visit) {
  for_each(nodes.indexes, [&](std::size_t index) { visit(node_at(static_cast<unsigned>(index))); });
}

class LinkSet {
 public:
  static LinkSet of(NodeId from, NodeId to) {
    LinkSet link;
    link.add(from, NodeSet::of(to));
    return link;
  }

  // The links from one node to each of some.
  void add(NodeId from, const NodeSet& to);

  bool contains(NodeId from, NodeId to) const {
    return index_of(from) < to_.size() && to_[index_of(from)].contains(to);
  }

  int size() const;

  bool empty() const { return to_.empty(); }

  bool operator==(const LinkSet&) const = default;

  LinkSet operator|(const LinkSet& other) const;
  LinkSet operator&(const LinkSet& other) const;
  LinkSet operator-(const LinkSet& other) const;

  // By index of the node that they begin at; the last is not empty.
  const std::vector<NodeSet>& by_sender() const { return to_; }

 private:
  void trim();

  std::vector<NodeSet> to_;
};

// Links from each of `from` to each of `to`; none from a node to itself.
LinkSet links_from_to(const NodeSet& from, const NodeSet& to);

// Both directions.
LinkSet links_between(const NodeSet& a, const NodeSet& b);

// Calls visit(from, to) for every link, in a fixed order.
template <typename Visit>
void for_each_link(const LinkSet& links, Visit&& visit) {
  for (unsigned i = 0; i < links.by_sender().size(); ++i)
    for_each_node(links.by_sender()[i], [&](NodeId to) { visit(node_at(i), to); });
}

// What a ring of majorities cuts: nodes 1 to `count` stand in a ring in an order drawn from `key`;
// everybody hears a majority (itself included) and no two hear the same one.
enum class RingKind : std::uint8_t {
  kSymmetric,  // hears the neighbours on both sides, and is heard by them
  kOneWay,     // hears those behind it, and is heard by those before it
};
LinkSet ring_of_majorities_cuts(int count, RingKind kind, std::uint64_t key);

// "1,3"; empty for none.
std::string to_string(const NodeSet& nodes);

// "1>2,3>1"; empty for none.
std::string to_string(const LinkSet& links);

}  // namespace holdfast::sim
