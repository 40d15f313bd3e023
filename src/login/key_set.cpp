#include "login/key_set.hpp"

#include <cjose/cjose.h>
#include <openssl/err.h>

#include <algorithm>
#include <array>
#include <bit>
#include <nlohmann/json.hpp>

#include "base/base64.hpp"
#include "base/join.hpp"
#include "login/strict_json.hpp"

namespace bellwether::login {
namespace {

constexpr std::size_t rsa_bits_min = 2048;
constexpr std::size_t rsa_bits_max = 4096;
// A larger exponent would make each check slow.
constexpr std::size_t exponent_bits_max = 64;
constexpr std::size_t p256_bytes = 32;
constexpr std::size_t kid_bytes_max = 256;

// Returns the bytes of an unsigned number, without leading zeros.
std::string number_in(const Json& jwk, const std::string& field) {
  std::string bytes = from_base64url(text_of(jwk, field)).value_or("");
  return bytes.erase(0, bytes.find_first_not_of('\0'));
}

std::size_t bits_of(const std::string& number) {
  if (number.empty()) return 0;
  return 8 * number.size() -
         static_cast<std::size_t>(std::countl_zero(static_cast<unsigned char>(number[0])));
}

// Returns 0 if the key is not usable. With the exponent 1, anybody could sign.
std::size_t rsa_signature_bytes(const Json& jwk) {
  const std::string modulus = number_in(jwk, "n");
  const std::string exponent = number_in(jwk, "e");
  if (bits_of(modulus) < rsa_bits_min || bits_of(modulus) > rsa_bits_max) return 0;
  if (bits_of(exponent) < 2 || bits_of(exponent) > exponent_bits_max || exponent.back() % 2 == 0) return 0;
  return modulus.size();
}

std::size_t p256_signature_bytes(const Json& jwk) {
  const auto is_coordinate = [&jwk](const std::string& field) {
    return from_base64url(text_of(jwk, field)).value_or("").size() == p256_bytes;
  };
  return text_of(jwk, "crv") == "P-256" && is_coordinate("x") && is_coordinate("y") ? 2 * p256_bytes : 0;
}

bool is_for_signatures(const Json& jwk) {
  if (jwk.contains("use") && text_of(jwk, "use") != "sig") return false;
  if (jwk.contains("alg") && !is_accepted_algorithm(text_of(jwk, "alg"))) return false;
  const Json* operations = field_of(jwk, "key_ops");
  return operations == nullptr ||
         std::find(operations->begin(), operations->end(), "verify") != operations->end();
}

// cjose also takes symmetric, short and private keys, so it gets only the fields that were checked here.
std::optional<PublicKey> usable_key(const Json& jwk) {
  if (!jwk.is_object() || !is_for_signatures(jwk)) return std::nullopt;
  const std::string type = text_of(jwk, "kty");
  PublicKey key;
  key.kid = text_of(jwk, "kid");
  key.alg = text_of(jwk, "alg");
  key.is_rsa = type == "RSA";
  key.signature_bytes = key.is_rsa ? rsa_signature_bytes(jwk) : type == "EC" ? p256_signature_bytes(jwk) : 0;
  if (key.signature_bytes == 0 || key.kid.size() > kid_bytes_max) return std::nullopt;
  Json checked = key.is_rsa ? Json{{"kty", type}, {"n", jwk["n"]}, {"e", jwk["e"]}}
                            : Json{{"kty", type}, {"crv", jwk["crv"]}, {"x", jwk["x"]}, {"y", jwk["y"]}};
  const std::string material = checked.dump();
  cjose_jwk_t* imported = cjose_jwk_import(material.data(), material.size(), nullptr);
  ERR_clear_error();
  if (imported == nullptr) return std::nullopt;
  key.imported = std::shared_ptr<cjose_jwk_t>(imported, cjose_jwk_release);
  if (!key.kid.empty()) checked["kid"] = key.kid;
  if (!key.alg.empty()) checked["alg"] = key.alg;
  key.jwk = checked.dump();
  return key;
}

}  // namespace

bool is_accepted_algorithm(std::string_view alg) {
  constexpr std::array<std::string_view, 5> accepted = {"RS256", "RS384", "RS512", "PS256", "ES256"};
  return std::ranges::find(accepted, alg) != accepted.end();
}

bool PublicKey::fits(std::string_view algorithm) const {
  return is_rsa == (algorithm != "ES256") && (alg.empty() || alg == algorithm);
}

// cjose derives the size of its numbers from that of the signature, so the size is checked here (RFC 7518, section 3.4).
bool PublicKey::has_signed(std::string_view jwt, std::string_view signature) const {
  if (signature.size() != signature_bytes) return false;
  const std::unique_ptr<cjose_jws_t, void (*)(cjose_jws_t*)> jws(
      cjose_jws_import(jwt.data(), jwt.size(), nullptr), cjose_jws_release);
  const bool is_valid =
      jws && cjose_jws_verify(jws.get(), static_cast<const cjose_jwk_t*>(imported.get()), nullptr);
  // An error that stays in the thread's queue would be taken for one of its next TLS call (SSL_get_error(3)).
  ERR_clear_error();
  return is_valid;
}

std::string KeySet::text() const { return R"({"keys":[)" + join(keys, ",", &PublicKey::jwk) + "]}"; }

Result<KeySet> parse_key_set(std::string_view text) {
  const auto parsed = parse_object(text);
  if (!parsed) return std::unexpected(parsed.error());
  const Json* jwks = field_of(*parsed, "keys");
  if (jwks == nullptr || !jwks->is_array())
    return failure(std::errc::invalid_argument, R"(has no list "keys")");
  KeySet set;
  for (const Json& jwk : *jwks) {
    if (auto key = usable_key(jwk)) set.keys.push_back(*std::move(key));
    if (set.keys.size() > keys_max)
      return failure(std::errc::value_too_large, "has more than " + std::to_string(keys_max) + " keys");
  }
  // Providers list their keys in any order.
  std::ranges::sort(set.keys, {}, &PublicKey::jwk);
  set.keys.erase(std::ranges::unique(set.keys, {}, &PublicKey::jwk).begin(), set.keys.end());
  return set;
}

}  // namespace bellwether::login
