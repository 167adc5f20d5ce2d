#pragma once

// Sets of nodes and sets of directed links in a simulation.  Node ids start at 1.

#include <cstdint>
#include <string>
#include <vector>

#include "protocol/env/byte_set.h"
#include "protocol/env/check.h"
#include "protocol/env/node_id.h"

namespace holdfast::sim {

// The number of different nodes that a NodeId can represent.
inline constexpr int kMaxNodes = 255;

// Returns the node's zero-based index, from 0 to kMaxNodes - 1.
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

  // Creates the set from a bit mask in which bit 0 stands for node 1.
  explicit constexpr NodeSet(std::uint64_t bits) : indexes(bits) {}

  // Returns the set of the nodes 1 to `count`.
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

  // Adds the links from `from` to each node in `to`.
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

  // Returns the receivers of each sender, indexed by index_of(sender).  The last set is never
  // empty.
  const std::vector<NodeSet>& by_sender() const { return to_; }

 private:
  void trim();

  std::vector<NodeSet> to_;
};

// Returns the links from each node in `from` to each node in `to`, except from a node to itself.
LinkSet links_from_to(const NodeSet& from, const NodeSet& to);

// Returns the links between the nodes in `a` and those in `b`, in both directions.
LinkSet links_between(const NodeSet& a, const NodeSet& b);

// Calls visit(from, to) for every link, in a fixed order.
template <typename Visit>
void for_each_link(const LinkSet& links, Visit&& visit) {
  for (unsigned i = 0; i < links.by_sender().size(); ++i)
    for_each_node(links.by_sender()[i], [&](NodeId to) { visit(node_at(i), to); });
}

// ring_of_majorities_cuts() arranges the nodes 1 to `count` in a ring, in a random order derived
// from `key`.  It returns the links to cut so that each node receives only from nearby nodes.  A
// node and the nodes from which it receives form a majority, and each node sees a different
// majority.
enum class RingKind : std::uint8_t {
  kSymmetric,  // A node exchanges messages with its neighbours on both sides.
  kOneWay,     // A node receives from the neighbours on one side, and sends to those on the other.
};
LinkSet ring_of_majorities_cuts(int count, RingKind kind, std::uint64_t key);

// Formats the set like "1,3".  An empty set gives an empty string.
std::string to_string(const NodeSet& nodes);

// Formats the set like "1>2,3>1".  An empty set gives an empty string.
std::string to_string(const LinkSet& links);

}  // namespace holdfast::sim
