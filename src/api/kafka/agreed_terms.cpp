#include "api/kafka/agreed_terms.hpp"

#include <algorithm>

namespace bellwether::kafka {
namespace {

constexpr std::int16_t terms_version = 0;

}  // namespace

void AgreedMember::fields(Wire& io) {
  io.field(id);
  io.field(instance);
  io.field(client_id);
  io.field(client_host);
  io.field(session_timeout_ms);
  io.field(rebalance_timeout_ms);
  io.field(subscription);
  io.field(assignment);
}

void AgreedTerms::fields(Wire& io) {
  io.field(protocol);
  io.field(leader);
  io.field(members);
}

// The terms may have 2 MiB. One writer for all members would copy them several times as its buffer grows (CA1).
std::string write_terms(AgreedTerms terms) {
  constexpr std::size_t member_names_bytes = 256;
  std::size_t expected_bytes = 0;
  std::vector<std::int32_t> silences;
  for (const AgreedMember& member : terms.members) {
    expected_bytes += member_names_bytes + member.subscription.size() + member.assignment.size();
    silences.push_back(member.silent_ms);
  }
  std::string bytes;
  bytes.reserve(expected_bytes);
  const auto append = [&bytes](auto&&... fields) {
    Wire io = Wire::writing({});
    (io.field(fields), ...);
    const Pieces pieces = io.take_output();
    for (const Bytes& piece : pieces.all) bytes += piece.text();
  };
  append(std::int16_t{terms_version}, terms.protocol, terms.leader,
         static_cast<std::int32_t>(terms.members.size()));
  for (AgreedMember& member : terms.members) append(member);
  if (std::ranges::any_of(silences, [](std::int32_t silent_ms) { return silent_ms != 0; })) append(silences);
  return bytes;
}

std::optional<AgreedTerms> read_terms(std::string_view bytes) {
  Wire io = Wire::reading(Bytes::copy_of(bytes), {});
  std::int16_t version = 0;
  AgreedTerms terms;
  io.field(version);
  if (version == terms_version) io.field(terms);
  if (version != terms_version || !io.problem().empty()) return std::nullopt;
  std::vector<std::int32_t> silences;
  if (!io.rest().empty()) io.field(silences);
  silences.resize(terms.members.size());
  for (std::size_t i = 0; i < silences.size(); ++i)
    terms.members[i].silent_ms = std::max(silences[i], AgreedMember::has_gone);
  return terms;
}

}  // namespace bellwether::kafka
