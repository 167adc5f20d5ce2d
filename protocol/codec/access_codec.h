#pragma once

// Converts an Access to bytes and back, for member lists, backups and the messages of clients.

#include <optional>
#include <string>

#include "protocol/model/access.h"

namespace holdfast {

// An empty Access gives no bytes.
std::string encode_access(const Access& access);

// Returns nullopt if the bytes are invalid, or have a field that this release does not know.
std::optional<Access> decode_access(const std::string& bytes);

}  // namespace holdfast
