#include "sim/plan/topology.h"

#include <array>
#include <utility>

#include "sim/plan/keyed_random.h"

namespace holdfast::sim {

void LinkSet::add(NodeId from, const NodeSet& to) {
  if (to.empty()) return;
  if (to_.size() <= index_of(from)) to_.resize(index_of(from) + 1);
  to_[index_of(from)] = to_[index_of(from)] | to;
}

void LinkSet::trim() {
  while (!to_.empty() && to_.back().empty())
    to_.pop_back();
}

int LinkSet::size() const {
  int size = 0;
  for (const NodeSet& to : to_)
    size += to.size();
  return size;
}

LinkSet LinkSet::operator|(const LinkSet& other) const {
  LinkSet all = *this;
  for (unsigned i = 0; i < other.to_.size(); ++i)
    all.add(node_at(i), other.to_[i]);
  return all;
}

LinkSet LinkSet::operator&(const LinkSet& other) const {
  LinkSet both;
  for (unsigned i = 0; i < to_.size() && i < other.to_.size(); ++i)
    both.add(node_at(i), to_[i] & other.to_[i]);
  return both;
}

LinkSet LinkSet::operator-(const LinkSet& other) const {
  LinkSet rest = *this;
  for (std::size_t i = 0; i < to_.size() && i < other.to_.size(); ++i)
    rest.to_[i] = to_[i] - other.to_[i];
  rest.trim();
  return rest;
}

LinkSet links_from_to(const NodeSet& from, const NodeSet& to) {
  LinkSet links;
  for_each_node(from, [&](NodeId each) { links.add(each, to - NodeSet::of(each)); });
  return links;
}

LinkSet links_between(const NodeSet& a, const NodeSet& b) {
  return links_from_to(a, b) | links_from_to(b, a);
}

namespace {

std::array<NodeId, kMaxNodes> drawn_order(int count, std::uint64_t key) {
  std::array<NodeId, kMaxNodes> order{};
  const KeyedRandom random(key);
  for (int i = 0; i < count; ++i) {
    order[i] = node_at(static_cast<unsigned>(i));
    const auto other = below(random.draw(static_cast<std::uint64_t>(i)), i + 1u);
    std::swap(order[i], order[other]);
  }
  return order;
}

}  // namespace

LinkSet ring_of_majorities_cuts(int count, RingKind kind, std::uint64_t key) {
  HOLDFAST_REQUIRE(count >= 1 && count <= kMaxNodes, count);
  const std::array<NodeId, kMaxNodes> order = drawn_order(count, key);
  const int others = count / 2;  // Each node must hear this many others to see a majority.
  LinkSet cuts;
  for (int hearer = 0; hearer < count; ++hearer) {
    for (int distance = 1; distance < count; ++distance) {
      const int around = distance < count - distance ? distance : count - distance;
      const bool hears =
          kind == RingKind::kOneWay ? distance <= others : around <= (others + 1) / 2;
      if (!hears) cuts.add(order[(hearer + distance) % count], NodeSet::of(order[hearer]));
    }
  }
  return cuts;
}

std::string to_string(const NodeSet& nodes) {
  std::string text;
  for_each_node(nodes, [&](NodeId node) {
    if (!text.empty()) text += ',';
    text += std::to_string(node.value);
  });
  return text;
}

std::string to_string(const LinkSet& links) {
  std::string text;
  for_each_link(links, [&](NodeId from, NodeId to) {
    if (!text.empty()) text += ',';
    text += std::to_string(from.value) + '>' + std::to_string(to.value);
  });
  return text;
}

}  // namespace holdfast::sim
