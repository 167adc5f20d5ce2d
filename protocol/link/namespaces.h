#pragma once

// The namespaces of the three layers that surround a member, in production and in the simulator.
// Each layer sees the names of the layers below it.  holdfast::real sees all of them, which also
// keeps the names that releases up to 0.2.0 declared there.
//
// The namespaces are named by the whole path of their folder.  A short name such as `client` would
// make a user's own `client` ambiguous after `using namespace holdfast`.

namespace holdfast {

namespace protocol_link {
class Timer;
}  // namespace protocol_link

// The fibers have a Timer and a Channel too; the declarations below hide those.
namespace protocol_client {
using namespace protocol_link;
using protocol_link::Timer;
class Channel;
}  // namespace protocol_client

namespace protocol_service {
using namespace protocol_client;
using protocol_client::Channel;
using protocol_link::Timer;
}  // namespace protocol_service

namespace real {
using namespace protocol_service;
using protocol_client::Channel;
using protocol_link::Timer;
// The three layers only pass a pointer to it on (real/wire/tls.h).
class Tls;
}  // namespace real

}  // namespace holdfast
