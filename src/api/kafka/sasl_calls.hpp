// api/kafka/sasl_calls.hpp: the login at a closed node, by SASL PLAIN with a token as the password (docs/internals/kafka.md, KA8).
// Source:  RFC 4616; Apache Kafka's protocol guide, "SASL Authentication Sequence".
// Errors:  a connection has one try. Every refusal closes it, and none repeats the token.
// Threads: the I/O thread.
#pragma once

#include <memory>

#include "access/keyring.hpp"
#include "api/kafka/calls.hpp"

namespace bellwether::kafka {

// `keyring` is null at an open node.
void add_sasl_calls(Calls& calls, std::shared_ptr<const access::Keyring> keyring);

}  // namespace bellwether::kafka
