#include "access/secret.hpp"

#include <openssl/crypto.h>
#include <openssl/rand.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>

#include "access/base32.hpp"
#include "access/openssl_types.hpp"
#include "base/ascii.hpp"

namespace bellwether::access {
namespace {

constexpr std::string_view secret_prefix = "bws1_";
constexpr std::string_view token_prefix_in_texts = "bwt1_";
constexpr std::size_t check_bytes = 4;  // of the SHA-256: they find a mistake in copying

using Check = std::array<unsigned char, check_bytes>;

Check check_of(std::span<const unsigned char> bytes) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  SHA256(bytes.data(), bytes.size(), digest.data());
  Check check{};
  std::copy_n(digest.begin(), check.size(), check.begin());
  return check;
}

std::unexpected<Error> wrong_line(int number, const std::string& why) {
  return failure(std::errc::invalid_argument, "line " + std::to_string(number) + " " + why);
}

Result<Secret> read_line(std::string_view line, int number) {
  if (!is_secret(line))
    return wrong_line(number, "is not a secret: a secret begins with " + std::string(secret_prefix));
  auto bytes = from_base32(line.substr(secret_prefix.size()));
  if (!bytes || bytes->size() != secret_bytes + check_bytes)
    return wrong_line(number, "is an incomplete secret: copy the file again");
  Secret secret{KeyBytes(secret_bytes)};
  std::copy_n(bytes->begin(), secret_bytes, secret.bytes.span().begin());
  const bool is_right =
      std::equal(bytes->begin() + secret_bytes, bytes->end(), check_of(secret.bytes.span()).begin());
  OPENSSL_cleanse(bytes->data(), bytes->size());
  if (!is_right) return wrong_line(number, "is damaged: copy the file again");
  return secret;
}

// A JWT is two or three runs of base64url, of which the first two encode JSON objects. A word such as "keyJar" is none.
void cut_off_jwts(std::string& text) {
  constexpr std::string_view start = "eyJ";
  constexpr std::size_t header_letters_min = 12;
  const auto is_letter = [](char c) { return ascii::is_alphanumeric(c) || c == '-' || c == '_' || c == '.'; };
  for (auto at = text.find(start); at != std::string::npos; at = text.find(start, at)) {
    const std::string_view rest = std::string_view(text).substr(at);
    const std::string_view word(rest.begin(), std::ranges::find_if_not(rest, is_letter));
    const auto payload = word.find(".e", header_letters_min);
    if (payload != std::string_view::npos) text.replace(at + start.size(), word.size() - start.size(), "...");
    at += payload != std::string_view::npos ? start.size() : word.size();
  }
}

}  // namespace

Secret new_secret() {
  Secret secret{KeyBytes(secret_bytes)};
  done(RAND_priv_bytes(secret.bytes.span().data(), static_cast<int>(secret_bytes)));
  return secret;
}

std::string line_of(const Secret& secret) {
  std::array<unsigned char, secret_bytes + check_bytes> bytes{};
  const auto check = check_of(secret.bytes.span());
  std::ranges::copy(check, std::ranges::copy(secret.bytes.span(), bytes.begin()).out);
  std::string line = std::string(secret_prefix) + to_base32(bytes);
  OPENSSL_cleanse(bytes.data(), bytes.size());
  return line;
}

Result<std::vector<Secret>> read_secrets(std::string_view text) {
  std::vector<Secret> secrets;
  for (int number = 1; !text.empty(); ++number) {
    const auto end = std::min(text.find('\n'), text.size());
    const auto line = ascii::trim(text.substr(0, end), " \t\r");
    text.remove_prefix(std::min(end + 1, text.size()));
    if (line.empty() || line.front() == '#') continue;
    auto secret = read_line(line, number);
    if (!secret) return std::unexpected(std::move(secret.error()));
    secrets.push_back(*std::move(secret));
  }
  if (secrets.empty())
    return failure(std::errc::invalid_argument, "holds no secret: create one with bellwetherctl secret");
  return secrets;
}

bool is_secret(std::string_view text) { return text.starts_with(secret_prefix); }

std::string without_secrets(std::string_view text) {
  std::string shown(text);
  cut_off_jwts(shown);
  for (const std::string_view prefix : {secret_prefix, token_prefix_in_texts}) {
    for (auto at = shown.find(prefix); at != shown.npos; at = shown.find(prefix, at + prefix.size())) {
      const auto begin = at + prefix.size();
      const auto end =
          std::min(shown.find_first_not_of("abcdefghijklmnopqrstuvwxyz234567", begin), shown.size());
      if (end > begin) shown.replace(begin, end - begin, "...");
    }
  }
  return shown;
}

}  // namespace bellwether::access
