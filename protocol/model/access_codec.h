#pragma once

// Converts an Access to bytes and back, for member lists, backups and the messages of clients.
// The client library does not link the members' codec, so this format stands by itself.
//
// It is a sorted sequence of records.  A record has four texts, each written as its length in
// decimal digits, a colon and its bytes: the kind, a key, a client's name and a time.

#include <optional>
#include <string>

#include "protocol/model/access.h"

namespace holdfast {

// An empty Access gives no bytes.
std::string encode_access(const Access& access);

// Returns nullopt if the bytes are invalid, or have a record that this release does not know.
std::optional<Access> decode_access(const std::string& bytes);

}  // namespace holdfast
