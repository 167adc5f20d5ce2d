#pragma once

// Declares the namespaces protocol_link, protocol_client and protocol_service.  These three
// layers hold the networking and request handling that production and the simulator share.  Each
// layer can use the names of the layers before it without qualification.  The namespace
// holdfast::real imports all three, so the names that releases up to 0.2.0 declared there still
// work.
//
// protocol_link also covers protocol/text, and protocol_service covers protocol/server.  A short
// name such as `client` would make a user's own `client` ambiguous after `using namespace
// holdfast`.

namespace holdfast {

namespace protocol_link {
class Timer;
}  // namespace protocol_link

// protocol/fiber also has classes named Timer and Channel.  Inside the following namespaces, the
// declarations of Timer and Channel hide those two classes.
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
// Defined in real/wire/tls.h.  The three layers above only pass pointers to it along.
class Tls;
}  // namespace real

}  // namespace holdfast
