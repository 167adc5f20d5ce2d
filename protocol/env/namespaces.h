#pragma once

// Declares the namespaces of the folders text, link, client, service and server in protocol/.
// These layers hold the networking and request handling that production and the simulator share.
// Each layer can use the names of the layers before it without qualification, and holdfast::real
// can use them all.
//
// The names have the prefix protocol_, because a short name such as `client` would make a user's
// own `client` ambiguous after `using namespace holdfast`.

namespace holdfast {

namespace protocol_text {}

namespace protocol_link {
using namespace protocol_text;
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

namespace protocol_server {
using namespace protocol_service;
using protocol_client::Channel;
using protocol_link::Timer;
}  // namespace protocol_server

namespace real {
using namespace protocol_server;
using protocol_client::Channel;
using protocol_link::Timer;
// Defined in real/wire/tls.h.  The layers above only pass pointers to it along.
class Tls;
}  // namespace real

}  // namespace holdfast
