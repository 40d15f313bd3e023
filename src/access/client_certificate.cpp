#include "access/client_certificate.hpp"

#include <openssl/pem.h>

#include "access/host_permission.hpp"

namespace bellwether::access {
namespace {

constexpr std::string_view scheme = "bellwether:";
constexpr std::string_view encoded_blank = "%20";
constexpr std::string_view encoded_percent = "%25";

// A grant has blanks, and percent signs in its prefixes, and else only bytes that a URI may have.
std::string uri_of(std::string_view grant) {
  std::string uri(scheme);
  for (const char c : grant) {
    if (c == ' ' || c == '%') {
      uri += c == ' ' ? encoded_blank : encoded_percent;
    } else {
      uri += c;
    }
  }
  return uri;
}

std::string grant_in_uri(std::string_view uri) {
  if (!uri.starts_with(scheme)) return {};
  std::string grant(uri.substr(scheme.size()));
  for (auto at = grant.find('%'); at != grant.npos; at = grant.find('%', at + 1)) {
    const std::string code = grant.substr(at, encoded_blank.size());
    if (code != encoded_blank && code != encoded_percent) return {};
    grant.replace(at, code.size(), code == encoded_blank ? " " : "%");
  }
  return grant;
}

// Syslog needs `append`, Kafka's clients need `append`, `monitor` or `view`, and etcd's need keys. The last two may also have `operate`. The other
// permissions are of use over HTTP and packets only, which take no certificate.
bool is_for_certificate(const Grant& grant) {
  return (grant.has(Right::append) || grant.has(Right::monitor) || grant.has(Right::keys)) &&
         !grant.has(Right::services) && !grant.has(Right::backup) && host_prefixes_of(grant).empty();
}

}  // namespace

Result<std::string> make_client_certificate(const Keys& keys, std::string_view text) {
  const auto grant = Grant::read(text);
  if (!grant) return std::unexpected(grant.error());
  if (!is_for_certificate(*grant))
    return failure(
        std::errc::invalid_argument,
        "a certificate is for syslog and for clients of Kafka and etcd: it needs append, monitor, view, "
        "read, get or put, and may have group, manage or operate beside these; other programs log in with a "
        "token");
  const PrivateKey key = new_node_key();
  const Certificate certificate =
      certificate_of_client(*key, uri_of(text), keys.client_authority(), grant->ends_ms());
  return pem_of(certificate) + pem_of(key);
}

std::optional<Bearer> bearer_of(const Keyring& keyring, X509& certificate) {
  const auto uri = uri_of_client(certificate);
  auto grant = Grant::read(uri ? grant_in_uri(*uri) : std::string());
  if (!grant || !is_for_certificate(*grant)) return std::nullopt;
  for (const Keys& keys : keyring.all()) {
    if (X509_verify(&certificate, &keys.client_authority()) != 1) continue;
    if (keyring.is_revoked(keys.mark(), grant->name())) return std::nullopt;
    grant->set_secret(keys.mark());
    return Bearer{keys.mark(), *grant};
  }
  return std::nullopt;
}

}  // namespace bellwether::access
