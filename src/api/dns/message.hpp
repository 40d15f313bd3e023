// api/dns/message.hpp: reads a query with ldns, and writes a response. ldns can measure only a whole message, so
// responses are written here, where each record shows at once whether it still fits.
// Source:  RFC 1035, section 4; RFC 6891 (EDNS).
// Threads: any.
#pragma once

#include <asio/ip/address.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace bellwether::dns {

enum class Type : std::uint16_t {
  a = 1,
  ns = 2,
  cname = 5,
  soa = 6,
  ptr = 12,
  aaaa = 28,
  srv = 33,
  opt = 41,
  ixfr = 251,
  axfr = 252,
  any = 255
};
enum class Rcode { noerror, formerr, servfail, nxdomain, notimp, refused, badvers = 16 };
enum class Transport { udp, tcp };

// Returns the name that dig shows, such as NXDOMAIN.
std::string name_of(Rcode code);

// Returns the uncompressed wire format of "a.b" or "a.b.", or an empty string if DNS cannot express the name.
std::string wire_name(std::string_view text);
// Returns the labels of such a name, in lower case.
std::vector<std::string> labels_of(std::string_view name);
// Returns the 4 or 16 bytes of an A or AAAA record.
std::string wire_address(const asio::ip::address& address);
// Returns the lowest bytes of the number, in network order.
std::string wire_number(std::uint64_t number, std::size_t bytes = 2);

struct Query {
  std::uint16_t id = 0;
  std::uint16_t flags = 0;
  // The name is in wire format, as the client has spelled it. It is empty if the question is unreadable.
  std::string name;
  Type type = Type::a;
  std::uint16_t record_class = 0;
  std::optional<std::uint16_t> edns_bytes;
  // Any code but `noerror` is the response, whatever the zone has.
  Rcode error = Rcode::noerror;
};

// Returns nullopt if the message deserves no response.
std::optional<Query> read_query(std::string_view message);

struct Record {
  std::string owner;
  Type type = Type::a;
  std::string data;
};

class Response {
 public:
  // `query` outlives the response.
  Response(const Query& query, Transport transport, std::uint32_t ttl_seconds = 0);

  // Adds an answer with its additional records. Returns false, and sets TC, if they do not fit together.
  bool add(const Record& answer, const std::vector<Record>& additional = {});
  // Adds the authority of a negative response, with the TTL 0.
  void add_authority(const Record& soa);
  bool is_empty() const { return answers_ == 0 && !is_truncated_; }
  bool ends_with_alias() const { return ends_with_alias_; }
  std::string finish(Rcode code) const;

 private:
  const Query& query_;
  const std::uint32_t ttl_seconds_;
  std::size_t sections_bytes_max_;
  // This string has the question, answer and authority sections.
  std::string sections_;
  std::string additional_;
  std::size_t answers_ = 0;
  std::size_t authorities_ = 0;
  std::size_t additionals_ = 0;
  bool is_truncated_ = false;
  bool ends_with_alias_ = false;
};

}  // namespace bellwether::dns
