#pragma once

// The public header for programs that run a member of a cluster in their own process
// (docs/program/cpp.md, "Linking it").
//
//   const auto config = holdfast::load_config("member.toml");
//   holdfast::TextJournal journal(stderr, config->logging);
//   const auto member = holdfast::HostedMember<MyStateMachine>::open(*config, journal);
//   (*member)->run();

#include "real/api/log.h"
#include "real/config/config.h"
#include "real/config/exit_code.h"
#include "real/config/text_journal.h"
#include "real/member/hosted_member.h"
#include "real/member/member.h"

namespace holdfast {

using real::ExitCode;
// HostedMember is a member that runs your StateMachine (protocol/host.h).  Member is a member
// without a state machine: your program starts its own fibers on it to read and write the log.
using real::HostedMember;
using real::Member;

// The member's configuration file.  The stand-alone server, holdfastd, reads the same format.
using real::Address;
using real::Config;
using real::ConfigError;
using real::ConfigErrors;
using real::load_config;

// The destination of a member's log messages for operators.
using real::Journal;
using real::TextJournal;

// Makes a HostedMember serve client_address, http_address and grpc_address as holdfastd does,
// except for clients' appends, truncations and limits.  Link the program with holdfast::serve.
//
//   holdfast::HostedMember<MyStateMachine>::open(holdfast::operator_ports, *config, journal);
real::OpenedPorts operator_ports(const Config& config, Journal& journal, Member& member);

}  // namespace holdfast
