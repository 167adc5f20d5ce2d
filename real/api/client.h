#pragma once

// The public header for programs that use a cluster as clients (docs/program/cpp.md, "From another
// process").
//
//   auto client = holdfast::Client::open("client.toml");
//   const auto position = (*client)->append("an entry", holdfast::Duration::seconds(5));
//
// Compiler messages may show these types in the namespaces holdfast::real,
// holdfast::protocol_client or holdfast::protocol_link, where they are declared.

#include "protocol/client/readers.h"

#include "real/client/append_stream.h"
#include "real/client/client.h"

namespace holdfast {

// Client makes one blocking call at a time; AppendStream keeps many appends in flight.
using real::AppendStream;
using real::Client;
using real::ClientOptions;
using real::ClientResult;
// Reads a client's or a member's configuration, from a file or a folder, and returns the options
// that are needed to construct, for example, an AppendStream.
using real::load_client_options;
// Picks a random machine to read from, so that the load of many reading clients is spread over all
// machines that have a copy of the log.
using real::choose_reader;

// Arguments and results of calls.
using real::Address;
using real::Answered;
using real::Consistency;
using real::Entries;
using real::ErrorKind;
using real::EventPage;
using real::Failed;
using real::Followed;
using real::Gap;
using real::MemberStatus;
using real::ReadEntry;
using real::ReadRequest;
using real::ServiceEvent;

// TLS certificates of a client.
using real::Tls;
using real::TlsFiles;
using real::TlsPtr;

}  // namespace holdfast
