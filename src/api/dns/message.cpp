#include "api/dns/message.hpp"

// Without this definition, the headers of ldns may define `bool` as a macro.
#define HAVE_STDBOOL_H 1
#include <ldns/ldns.h>

#include <algorithm>
#include <array>
#include <memory>

#include "api/dns/limits.hpp"
#include "settings/plain_text.hpp"
#include "transport/network.hpp"

namespace bellwether::dns {
namespace {

constexpr std::size_t header_bytes = 12;
constexpr std::size_t opt_bytes = 11;
constexpr std::size_t pointer_offset_max = 0x3fff;
constexpr unsigned qr_flag = 0x8000, opcode_mask = 0x7800, aa_flag = 0x400, tc_flag = 0x200, rd_flag = 0x100;

std::string pointer_to(std::size_t offset) { return wire_number(0xc000 | offset); }

void append_number(std::string& to, std::uint64_t number, std::size_t bytes = 2) {
  while (bytes-- > 0) to.push_back(static_cast<char>(number >> (8 * bytes)));
}

void append_record(std::string& to, std::string_view owner, const Record& record, std::uint32_t ttl_seconds) {
  to += owner;
  append_number(to, static_cast<unsigned>(record.type));
  append_number(to, LDNS_RR_CLASS_IN);
  append_number(to, ttl_seconds, 4);
  append_number(to, record.data.size());
  to += record.data;
}

Rcode read_question(const std::uint8_t* bytes, std::size_t size, Query& query) {
  const int records = LDNS_ANCOUNT(bytes) + LDNS_NSCOUNT(bytes) + LDNS_ARCOUNT(bytes);
  if (size > query_bytes_max || LDNS_QDCOUNT(bytes) != 1 || records > query_records_max)
    return Rcode::formerr;
  ldns_pkt* parsed = nullptr;
  if (ldns_wire2pkt(&parsed, bytes, size) != LDNS_STATUS_OK) return Rcode::formerr;
  const std::unique_ptr<ldns_pkt, decltype(&ldns_pkt_free)> owner(parsed, ldns_pkt_free);
  const ldns_rr* question = ldns_rr_list_rr(ldns_pkt_question(parsed), 0);
  const ldns_rdf* name = ldns_rr_owner(question);
  // The first name has nothing to point back to. A compressed one would make a refusal longer than its query.
  const std::uint8_t* spelled = ldns_rdf_data(name);
  if (ldns_rdf_size(name) > size - header_bytes ||
      !std::equal(spelled, spelled + ldns_rdf_size(name), bytes + header_bytes))
    return Rcode::formerr;
  query.name.assign(spelled, spelled + ldns_rdf_size(name));
  query.type = Type{ldns_read_uint16(bytes + header_bytes + query.name.size())};
  query.record_class = ldns_read_uint16(bytes + header_bytes + query.name.size() + 2);
  if (ldns_pkt_edns(parsed)) query.edns_bytes = ldns_pkt_edns_udp_size(parsed);
  if (ldns_pkt_edns_version(parsed) > 0) return Rcode::badvers;
  const bool is_transfer = query.type == Type::axfr || query.type == Type::ixfr;
  return is_transfer || query.record_class != LDNS_RR_CLASS_IN ? Rcode::refused : Rcode::noerror;
}

}  // namespace

std::string name_of(Rcode code) {
  constexpr std::array names = {"NOERROR", "FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP", "REFUSED"};
  return code == Rcode::badvers ? "BADVERS" : names.at(static_cast<std::size_t>(code));
}

std::string wire_name(std::string_view text) {
  if (text.ends_with('.')) text.remove_suffix(1);
  if (text.size() + 2 > LDNS_MAX_DOMAINLEN) return {};
  std::string name;
  for (std::size_t at = 0, end = 0; at <= text.size(); at = end + 1) {
    end = std::min(text.find('.', at), text.size());
    if (end == at || end - at > LDNS_MAX_LABELLEN) return {};
    name += static_cast<char>(end - at);
    name += text.substr(at, end - at);
  }
  return name + '\0';
}

std::vector<std::string> labels_of(std::string_view name) {
  std::vector<std::string> labels;
  while (name.size() > 1) {
    labels.push_back(settings::lower_case(name.substr(1, static_cast<unsigned char>(name.front()))));
    name.remove_prefix(1 + labels.back().size());
  }
  return labels;
}

std::string wire_address(const asio::ip::address& address) {
  const auto plain = transport::plain(address);
  const auto text = [](const auto& bytes) { return std::string(bytes.begin(), bytes.end()); };
  return plain.is_v4() ? text(plain.to_v4().to_bytes()) : text(plain.to_v6().to_bytes());
}

std::string wire_number(std::uint64_t number, std::size_t bytes) {
  std::string wire;
  append_number(wire, number, bytes);
  return wire;
}

std::optional<Query> read_query(std::string_view message) {
  if (message.size() < header_bytes) return std::nullopt;
  const auto* bytes = reinterpret_cast<const std::uint8_t*>(message.data());
  Query query;
  query.id = ldns_read_uint16(bytes);
  query.flags = ldns_read_uint16(bytes + 2);
  if ((query.flags & qr_flag) != 0) return std::nullopt;
  query.error = read_question(bytes, message.size(), query);
  if ((query.flags & opcode_mask) != 0) query.error = Rcode::notimp;
  return query;
}

Response::Response(const Query& query, Transport transport, std::uint32_t ttl_seconds)
    : query_(query), ttl_seconds_(ttl_seconds), sections_(query.name) {
  const auto udp_bytes =
      std::clamp<std::size_t>(query.edns_bytes.value_or(0), plain_udp_bytes_max, edns_udp_bytes_max);
  sections_bytes_max_ = (transport == Transport::tcp ? tcp_bytes_max : udp_bytes) - header_bytes -
                        (query.edns_bytes ? opt_bytes : 0);
  if (query.name.empty()) return;
  append_number(sections_, static_cast<unsigned>(query.type));
  append_number(sections_, query.record_class);
}

bool Response::add(const Record& answer, const std::vector<Record>& additional) {
  const std::size_t sections_before = sections_.size();
  const std::size_t additional_before = additional_.size();
  append_record(sections_, answer.owner == query_.name ? pointer_to(header_bytes) : answer.owner, answer,
                ttl_seconds_);
  for (const Record& record : additional) {
    // The data of an SRV or NS record ends with its target, which owns the additional records.
    const std::size_t target = header_bytes + sections_.size() - record.owner.size();
    const bool can_point = answer.data.ends_with(record.owner) && target <= pointer_offset_max;
    append_record(additional_, can_point ? pointer_to(target) : record.owner, record, ttl_seconds_);
  }
  if (sections_.size() + additional_.size() > sections_bytes_max_) {
    sections_.resize(sections_before);
    additional_.resize(additional_before);
    is_truncated_ = true;
    return false;
  }
  ++answers_;
  ends_with_alias_ = answer.type == Type::cname;
  additionals_ += additional.size();
  return true;
}

void Response::add_authority(const Record& soa) {
  // A negative response is for a name in the zone, so the question ends with the owner. With that pointer
  // the record always fits into 512 bytes.
  append_record(sections_, pointer_to(header_bytes + query_.name.size() - soa.owner.size()), soa, 0);
  ++authorities_;
}

std::string Response::finish(Rcode code) const {
  const auto rcode = static_cast<unsigned>(code);
  const bool is_authoritative = code == Rcode::noerror || code == Rcode::nxdomain;
  std::string message;
  message.reserve(header_bytes + sections_.size() + additional_.size() + opt_bytes);
  append_number(message, query_.id);
  append_number(message, qr_flag | (query_.flags & (opcode_mask | rd_flag)) |
                             (is_authoritative ? aa_flag : 0) | (is_truncated_ ? tc_flag : 0) |
                             (rcode & 0xf));
  append_number(message, query_.name.empty() ? 0 : 1);
  append_number(message, answers_);
  append_number(message, authorities_);
  append_number(message, additionals_ + (query_.edns_bytes ? 1 : 0));
  message.append(sections_).append(additional_);
  if (!query_.edns_bytes) return message;
  // The OPT record has no name and no data. Its class is the size that this server receives, and its TTL
  // begins with the upper bits of the code.
  message += '\0';
  append_number(message, static_cast<unsigned>(Type::opt));
  append_number(message, query_bytes_max);
  append_number(message, (rcode >> 4) << 24, 4);
  append_number(message, 0);
  return message;
}

}  // namespace bellwether::dns
