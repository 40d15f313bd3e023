// api/kafka/agreed_terms.hpp: who the members of a group are and what each of them reads, as the bytes of state::Agreement::terms.
//
// Format, in the primitive types of Kafka's protocol, not flexible: i16 version (0), string protocol, string leader, and an array of
// members, each: string id, nullable string instance, string client id, string client host, i32 session timeout, i32 rebalance
// timeout, bytes subscription for that protocol, bytes assignment. If a member is silent or has gone, an array of i32 follows, with the
// `silent_ms` of each member. Earlier releases do not read that far.
// Threads: values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/kafka/wire.hpp"
#include "base/bytes.hpp"

namespace bellwether::kafka {

struct AgreedMember {
  static constexpr std::int32_t has_gone = -1;

  std::string id;
  std::optional<std::string> instance;
  std::string client_id;
  std::string client_host;
  std::int32_t session_timeout_ms = 0;
  std::int32_t rebalance_timeout_ms = 0;
  Bytes subscription;
  Bytes assignment;
  // Coordinators have not heard the member for so long. With `has_gone` it has left or expired, and a rebalance is due.
  std::int32_t silent_ms = 0;
  void fields(Wire& io);
};

struct AgreedTerms {
  std::string protocol;
  std::string leader;
  // The members are in the order of their ids.
  std::vector<AgreedMember> members;
  void fields(Wire& io);
};

std::string write_terms(AgreedTerms terms);
// Returns nullopt for bytes that this release does not write. The members of such a group have to join anew.
std::optional<AgreedTerms> read_terms(std::string_view bytes);

}  // namespace bellwether::kafka
