#pragma once

// Hash tables for look-ups only: no result may depend on their iteration order.  They are Boost's
// faster flat tables where available (version 1.81 and later).

#if __has_include(<boost/unordered/unordered_flat_map.hpp>)
#include <boost/unordered/unordered_flat_map.hpp>
#define HOLDFAST_BOOST_TABLE(kind) boost::unordered_flat_##kind
#else
#include <boost/unordered/unordered_map.hpp>  // lint: allow(unordered) never iterated
#define HOLDFAST_BOOST_TABLE(kind) boost::unordered_##kind
#endif

namespace holdfast::explore {

template <typename Key, typename Value, typename Hash = boost::hash<Key>>
using HashMap = HOLDFAST_BOOST_TABLE(map)<Key, Value, Hash>;

}  // namespace holdfast::explore

#undef HOLDFAST_BOOST_TABLE
