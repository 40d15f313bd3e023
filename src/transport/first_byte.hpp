// transport/first_byte.hpp: what a connection speaks, told by its first byte that is not white space. Only an upper-case
// letter needs a look at the next ones: a method of HTTP begins with it, and so does the date of a syslog line without a
// priority, `Dec 18 10:00:01 host app: text`. HTTP/2 begins with `PRI * HTTP/2.0`, and HTTP/1.1 has POST, PUT and PATCH.
// A request of Kafka's begins with its length, whose highest byte is 0. So does a DNS query, whose header tells the two apart.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

namespace bellwether::transport {

enum class Speech { packets, http, http2, syslog, kafka, dns, tls, unknown };

struct FirstByte {
  std::size_t skipped = 0;       // white space before it
  std::optional<Speech> speech;  // none: nothing but white space, or `is_cut`
  bool is_cut = false;           // the next bytes have to tell
};

FirstByte recognise(std::string_view start);

}  // namespace bellwether::transport
