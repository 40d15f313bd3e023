// api/catalog/service.hpp: a service that runs in one place, with the checks of its health, as plain structs; and the bytes that
// stand for them in the store.
//
// Format, little-endian: u8 version (1), and the fields in the order of service.cpp. A text is a u32 length and its bytes, a list
// a u32 count and its items, and a check a text that has the check's fields. A reader passes over what follows the fields that
// it knows, so that a later release can add some. The additions since level 4 follow as one text, unless all have their defaults.
// Later additions follow as a second text in the same way, and the first is then present even if it is empty.
// Errors:  bytes that no release writes are no service.
// Threads: values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/ids.hpp"

namespace bellwether::catalog {

enum class Health : std::uint8_t { passing, warning, critical };  // the worst one is the greatest

using NamedTexts = std::vector<std::pair<std::string, std::string>>;

// An agent records who has defined a service or a check, so that a reload removes only what its files have
// defined (docs/internals/agent.md, AG14). At members, and in the state of an older agent, the source is
// unknown.
enum class Source : std::uint8_t { unknown, program, file };

struct Check {
  enum class Kind : std::uint8_t {
    ttl,          // a client reports in time
    http,         // a member asks a URL
    tcp,          // a member opens a connection
    maintenance,  // critical as long as the check is there
    grpc,         // a member calls grpc.health.v1
    external,     // keeps its registered status
  };
  std::string id;
  std::string name;
  std::string notes;
  Kind kind = Kind::ttl;
  std::string target;  // a URL, or HOST:PORT[/SERVICE]
  std::string method;
  NamedTexts headers;
  std::string body;
  // How often a member looks, or within which time a client reports.
  std::uint64_t every_ms = 0;
  std::uint64_t timeout_ms = 0;
  // So many results in a row change the health. 0 counts as 1.
  std::uint64_t failures_before_critical = 0;
  std::uint64_t successes_before_passing = 0;
  // The service is removed when the check has been critical for so long. 0: it stays.
  std::uint64_t removes_after_ms = 0;
  // The IP address of the client that has registered the check. It decides which hosts the check may reach.
  std::string client;
  bool grpc_uses_tls = false;
  bool tls_skips_verify = false;
  std::string tls_server_name = {};
  bool disables_redirects = false;
  bool tcp_uses_tls = false;
  // So many failures in a row are a warning, until the check is critical. 0 means that there is no such stage.
  std::uint64_t failures_before_warning = 0;
  // An external check shows these two as they were registered. The definition is a JSON object, or empty.
  std::string external_type = {};
  std::string external_definition = {};
  Source source = Source::unknown;

  bool is_run_by_members() const { return kind == Kind::http || kind == Kind::tcp || kind == Kind::grpc; }
  friend bool operator==(const Check&, const Check&) = default;
};

struct Service {
  std::string id;
  std::string name;
  std::vector<std::string> tags;
  std::string address;  // as registered; empty: that of the member
  std::uint64_t port = 0;
  NamedTexts meta;
  std::string tagged_addresses;  // JSON text, or empty
  std::uint64_t weight_passing = 1;
  std::uint64_t weight_warning = 1;
  bool has_tag_override = false;
  std::vector<Check> checks;
  // These two are empty at a member. Only the record of the external node itself has the UUID.
  std::string external_node = {};
  std::string external_uuid = {};
  // These other members have received the same registration. Each of them keeps the instance available (SV9).
  std::vector<NodeId> also_at = {};
  Source source = Source::unknown;

  friend bool operator==(const Service&, const Service&) = default;
};

// The last result of a check.
struct Finding {
  static constexpr std::size_t output_bytes_max = 4 * 1024;

  Health health = Health::critical;
  std::string output;
  std::uint64_t time_ms = 0;  // since 1970, when it was written

  friend bool operator==(const Finding&, const Finding&) = default;
};

// Returns whether `now` is worth a write. Another health always is. Another output alone is written every five minutes at most,
// because some checks say the time, or how long they took.
bool is_news(const Finding& before, const Finding& now);

std::string encoded(const Service& service);
std::string encoded(const Finding& finding);
std::optional<Service> read_service(std::string_view bytes);
std::optional<Finding> read_finding(std::string_view bytes);

}  // namespace bellwether::catalog
