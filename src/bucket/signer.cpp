#include "bucket/signer.hpp"

#include <openssl/hmac.h>

#include <array>

#include "access/openssl_types.hpp"
#include "base/base64.hpp"
#include "base/hex.hpp"
#include "base/join.hpp"
#include "base/utc_text.hpp"
#include "transport/url.hpp"

namespace bellwether::bucket {
namespace {

std::string digest_by(const EVP_MD* algorithm, std::string_view text) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  if (EVP_Digest(text.data(), text.size(), digest.data(), &size, algorithm, nullptr) != 1) return {};
  return {digest.begin(), digest.begin() + size};
}

std::string sha256_in_hex(std::string_view text) { return hex_of_bytes(digest_by(EVP_sha256(), text)); }

std::string hmac_sha256(std::string_view key, std::string_view text) {
  std::array<unsigned char, 32> digest{};
  access::made(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
                    reinterpret_cast<const unsigned char*>(text.data()), text.size(), digest.data(),
                    nullptr));
  return {digest.begin(), digest.end()};
}

std::string canonical_query(const S3Request& request) {
  std::string text;
  for (const auto& [name, value] : request.query)
    add_to_list(text, name + "=" + transport::percent_encoded(value, "-_.~"), "&");
  return text;
}

std::string compact_time(std::uint64_t time_ms) { return utc_text(time_ms, "%Y%m%dT%H%M%SZ"); }

}  // namespace

std::string target_of(const S3Request& request) {
  return transport::percent_encoded(request.path) + (request.query.empty() ? "" : "?") +
         canonical_query(request);
}

std::string signed_headers(S3Request request, const AccessKey& key, const std::string& region,
                           std::uint64_t now_ms) {
  const std::string time = compact_time(now_ms);
  const std::string body_hash = sha256_in_hex(request.body);
  request.headers.insert({{"host", request.host},
                          {"x-amz-content-sha256", body_hash},
                          {"x-amz-date", time},
                          {"x-amz-security-token", key.session_token}});
  std::string canonical = request.method + "\n" + transport::percent_encoded(request.path) + "\n" +
                          canonical_query(request) + "\n";
  std::string names;
  std::string lines;
  for (const auto& [name, value] : request.headers) {
    if (value.empty()) continue;
    canonical.append(name).append(":").append(value).append("\n");
    add_to_list(names, name, ";");
    if (name != "host") lines.append(name).append(": ").append(value).append("\r\n");
  }
  canonical += "\n" + names + "\n" + body_hash;

  std::string scope;
  std::string signing_key = "AWS4" + key.secret;
  for (const std::string& part :
       std::array<std::string, 4>{time.substr(0, 8), region, "s3", "aws4_request"}) {
    add_to_list(scope, part, "/");
    signing_key = hmac_sha256(signing_key, part);
  }
  const std::string signature =
      hmac_sha256(signing_key, "AWS4-HMAC-SHA256\n" + time + "\n" + scope + "\n" + sha256_in_hex(canonical));
  return lines + "authorization: AWS4-HMAC-SHA256 Credential=" + key.id + "/" + scope +
         ", SignedHeaders=" + names + ", Signature=" + hex_of_bytes(signature) + "\r\n";
}

std::string md5_of(std::string_view body) { return to_base64(digest_by(EVP_md5(), body)); }

}  // namespace bellwether::bucket
