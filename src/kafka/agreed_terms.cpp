#include "kafka/agreed_terms.hpp"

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

std::string write_terms(AgreedTerms terms) {
  Wire io = Wire::writing({});
  io.constant(terms_version);
  io.field(terms);
  std::vector<std::int32_t> silences;
  for (const AgreedMember& member : terms.members) silences.push_back(member.silent_ms);
  if (std::ranges::any_of(silences, [](std::int32_t silent_ms) { return silent_ms != 0; }))
    io.field(silences);
  const Pieces pieces = io.take_output();
  std::string bytes;
  bytes.reserve(pieces.size());
  for (const Bytes& piece : pieces.all) bytes += piece.text();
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
