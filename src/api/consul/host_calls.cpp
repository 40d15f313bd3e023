#include "api/consul/host_calls.hpp"

#include <utility>
#include <variant>

#include "access/host_permission.hpp"
#include "api/consul/json_fields.hpp"
#include "api/consul/json_text.hpp"
#include "api/consul/kv_answers.hpp"
#include "api/consul/kv_query.hpp"
#include "api/consul/registration.hpp"
#include "api/http/query_names.hpp"
#include "base/percent.hpp"
#include "base/printable.hpp"

namespace bellwether::consul {
namespace {

// A refused address is stored, so it has the same limit as the address in a body.
constexpr std::size_t address_bytes_max = 512;

}  // namespace

std::string why_no_host_name(std::string_view name) {
  constexpr std::size_t shown_bytes_max = 64;
  const std::string shown = "'" + printable(name.substr(0, shown_bytes_max)) + "'";
  if (!access::is_host_name(name))
    return shown + " cannot name a host: use 1 to 255 letters, digits, dots, dashes and underscores";
  return is_name_of_member(name) ? shown + " cannot name a host, because members have such names" : "";
}

void HostCalls::answer(const http::Request& request, const http::Target& target, Reply done) {
  if (request.method != http::Method::put && request.method != http::Method::remove) {
    http::Response refusal = refuse(405, "this call takes PUT and DELETE; GET /v1/hosts lists the hosts");
    refusal.allowed = "PUT, DELETE";
    return done(std::move(refusal));
  }
  const std::string name = percent_decoded(target.path.substr(path_prefix.size()));
  if (std::string why = why_no_host_name(name); !why.empty()) return done(refuse(400, std::move(why)));
  if (const auto denial = service::refuse(request.grant, service::OfHost{name}))
    return done(answer_error(*denial, request.grant));
  const std::string address = parameter(target.query, "address");
  if (address.size() > address_bytes_max) return done(refuse(400, "the address is too long"));
  if (request.method == http::Method::remove && http::query_value(target.query, "sessions")) {
    registry_.end_sessions_of_host(name, address, request.grant, [done = std::move(done)](const auto& ended) {
      done(ended ? json_response("true") : answer_error(ended.error()));
    });
  } else if (request.method == http::Method::remove) {
    registry_.remove_host(name, address, actor_of(request), [done = std::move(done)](const auto& removed) {
      done(removed ? json_response("true") : answer_error(removed.error()));
    });
  } else if (request.body().empty()) {
    registry_.renew_host(name, address, request.grant, with_cluster(name, request, std::move(done)));
  } else {
    announce(name, request, std::move(done));
  }
}

void HostCalls::announce(const std::string& name, const http::Request& request, Reply done) {
  auto store = [this, name, actor = actor_of(request), bytes = request.body().size(), done,
                former_address = parameter(http::target_of(request).query, "former"),
                tell = with_cluster(name, request, done)](auto read) {
    if (auto* refusal = std::get_if<http::Response>(&read)) return done(std::move(*refusal));
    auto& host = std::get<catalog::HostState>(read);
    host.name = name;
    host.former_address = former_address;
    registry_.announce_host(std::move(host), {.bytes = bytes}, actor, tell);
  };
  read_body(service_.workers(), request, read_host, std::move(store));
}

catalog::Registry::OnFingerprint HostCalls::with_cluster(const std::string& name,
                                                         const http::Request& request, Reply done) {
  const service::ClientOrigin origin{request.client, std::string(request.header("host"))};
  return [this, name, origin, done = std::move(done)](const auto& fingerprint) {
    if (!fingerprint) return done(answer_error(fingerprint.error()));
    if (!*fingerprint)
      return done(refuse(404, "the host " + name + " is unknown or critical: send its whole state"));
    const Packet answer = service_.status();
    const auto* status = std::get_if<StatusAnswer>(&answer);
    if (status == nullptr) return done(answer_error(service::not_joined_yet()));
    const service::ShownAddresses shown = service_.addresses_for(origin);
    JsonWriter writer;
    writer.open_object().text("cluster", status->cluster).text("datacenter", service_.datacenter());
    writer.word("fingerprint", std::to_string(**fingerprint));
    writer.number("session_ttl_min_ms", static_cast<std::uint64_t>(ttl_min_.count())).open_list("voters");
    for (const MemberStatus& member : status->members) {
      if (member.vote) writer.item(shown.of(member.address));
    }
    done(json_response(text_of(writer.close_list().close_object())));
  };
}

}  // namespace bellwether::consul
