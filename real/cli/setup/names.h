#pragma once

// The names of hosts and clients that the user gives.  They go into files and printed commands as
// they are, so each problem_of_ function returns what is wrong with one, or "".

#include <string>
#include <string_view>
#include <vector>

namespace holdfast::tools {

// Returns true if `text` has only letters, digits and `others`, and cannot be taken for a flag.
bool consists_of(const std::string& text, std::string_view others);

// Returns `path` as one word of a shell.
std::string for_shell(const std::string& path);

std::string problem_of_host(const std::string& host);

// `program` is the path of a service's program on `host`, or empty.
std::string problem_of_program(const std::string& program, const std::string& host);

// A further name in a certificate is a host, or *. and a domain.
std::string problem_of_further_name(const std::string& name);

// Returns an IPv6 address in its short form, and any other host as it is.
std::string short_host(const std::string& host);

bool is_loopback_address(const std::string& host);

// Returns true for a loopback address, and for the name localhost.
bool is_this_machine(const std::string& host);

// Returns true if both hosts have the same ports.
bool is_same_host(const std::string& one, const std::string& other);

// A client is written NAME:ROLE,ROLE.  roles_in() returns at least one role, which may be empty.
std::string name_in(const std::string& client);
std::vector<std::string> roles_in(const std::string& client);
std::string problem_of_client_name(const std::string& client);
std::string problem_of_client_roles(const std::string& client);

}  // namespace holdfast::tools
