#include "access/token.hpp"

#include <openssl/crypto.h>

#include <algorithm>
#include <span>
#include <vector>

#include "access/base32.hpp"
#include "base/parse_integer.hpp"

namespace bellwether::access {
namespace {

constexpr std::string_view token_prefix = "bwt1_";
constexpr std::size_t code_bytes = 16;
constexpr std::size_t letters_max = ((sizeof(Mark) + code_bytes + grant_bytes_max) * 8 + 4) / 5;

struct TokenParts {
  Mark mark{};
  std::vector<unsigned char> bytes;  // mark, code and grant
  std::span<const unsigned char> code() const { return std::span(bytes).subspan(sizeof(Mark), code_bytes); }
  std::span<const unsigned char> grant() const { return std::span(bytes).subspan(sizeof(Mark) + code_bytes); }
};

Result<TokenParts> parts_of(std::string_view token) {
  const auto no_token = [] {
    return failure(std::errc::invalid_argument, "the token is incomplete or malformed");
  };
  if (!token.starts_with(token_prefix)) return no_token();
  token.remove_prefix(token_prefix.size());
  if (token.size() > letters_max) return no_token();
  auto bytes = from_base32(token);
  if (!bytes || bytes->size() < sizeof(Mark) + code_bytes) return no_token();
  TokenParts parts;
  std::copy_n(bytes->begin(), parts.mark.size(), parts.mark.begin());
  parts.bytes = *std::move(bytes);
  return parts;
}

// web, web-2, web-3
std::string name_after(const std::string& name) {
  const auto dash = name.rfind('-');
  const unsigned number = dash == name.npos ? 0 : parse_integer<unsigned>(name.substr(dash + 1)).value_or(0);
  return number > 1 ? name.substr(0, dash + 1) + std::to_string(number + 1) : name + "-2";
}

std::span<const unsigned char> bytes_of(std::string_view text) {
  return {reinterpret_cast<const unsigned char*>(text.data()), text.size()};
}

}  // namespace

Result<std::string> make_token(const Keys& keys, std::string_view grant) {
  if (const auto valid = Grant::read(grant); !valid) return std::unexpected(valid.error());
  std::vector<unsigned char> bytes(keys.mark().begin(), keys.mark().end());
  const auto code = keys.digest_for_token(bytes_of(grant));
  bytes.insert(bytes.end(), code.begin(), code.begin() + code_bytes);
  bytes.insert(bytes.end(), grant.begin(), grant.end());
  return std::string(token_prefix) + to_base32(bytes);
}

std::string why_revoked(const Keyring& keyring, const Mark& secret, const std::string& name) {
  if (is_login_name(name))
    return "the login of " + name + " was revoked; bellwetherctl revoke --undo lifts that";
  std::string free = name_after(name);
  while (keyring.is_revoked(secret, free)) free = name_after(free);
  return "the token of " + name + " was revoked; a new one needs another name, such as " + free;
}

Result<Mark> mark_in(std::string_view token) {
  return parts_of(token).transform([](const TokenParts& parts) { return parts.mark; });
}

Result<std::string> grant_in(std::string_view token) {
  return parts_of(token).transform(
      [](const TokenParts& parts) { return std::string(parts.grant().begin(), parts.grant().end()); });
}

Result<Grant> check_token(const Keyring& keyring, std::string_view token) {
  const auto parts = parts_of(token);
  if (!parts) return std::unexpected(parts.error());
  const Keys* keys = keyring.find(parts->mark);
  if (keys == nullptr) {
    return failure(std::errc::permission_denied, "the token belongs to another cluster, " +
                                                     to_string(parts->mark) + ", than this node, " +
                                                     to_string(keyring.newest().mark()));
  }
  const auto code = keys->digest_for_token(parts->grant());
  if (CRYPTO_memcmp(code.data(), parts->code().data(), code_bytes) != 0)
    return failure(std::errc::permission_denied, "the token was not made with the secret of this cluster");
  const auto bytes = parts->grant();
  auto grant = Grant::read({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
  if (grant) grant->set_secret(parts->mark);
  if (grant && keyring.is_revoked(parts->mark, grant->name()))
    return failure(std::errc::permission_denied, why_revoked(keyring, parts->mark, grant->name()));
  return grant;
}

}  // namespace bellwether::access
