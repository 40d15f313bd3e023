#include "settings/login_files.hpp"

#include <openssl/err.h>
#include <openssl/pem.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "access/authority.hpp"
#include "access/login_name.hpp"
#include "access/token.hpp"
#include "base/ascii.hpp"
#include "base/utf8.hpp"
#include "settings/plain_text.hpp"

namespace bellwether::settings {
namespace {

std::unexpected<Error> bad_content(std::string why) {
  return failure(std::errc::invalid_argument, std::move(why));
}

bool is_letter_of_jwt(char c) { return ascii::is_alphanumeric(c) || c == '-' || c == '_' || c == '.'; }

Result<std::string_view> well_formed_jwt(std::string_view jwt) {
  if (!std::ranges::all_of(jwt, is_letter_of_jwt))
    return bad_content("holds a JWT with a line break or other text in it: write only the JWT, on one line");
  if (std::ranges::count(jwt, '.') != 2 || jwt.ends_with('.'))
    return bad_content("holds a JWT that is incomplete, unsigned or encrypted");
  if (jwt.size() > access::jwt_bytes_max) {
    return bad_content("holds a JWT of more than " + std::to_string(access::jwt_bytes_max) +
                       " bytes: have the provider leave out groups or other claims");
  }
  return jwt;
}

// The subject of one of Bellwether's authorities names the mark of its own key (SC3).
std::optional<access::Mark> mark_if_authority(X509& certificate) {
  EVP_PKEY* key = X509_get0_pubkey(&certificate);
  if (key == nullptr) return std::nullopt;
  const access::Mark mark = access::mark_of(*key);
  if (X509_NAME_cmp(X509_get_subject_name(&certificate), access::name_of_authority(mark).get()) != 0)
    return std::nullopt;
  return mark;
}

}  // namespace

Result<std::string_view> token_in_file(std::string_view text) {
  const std::string_view token = unquoted(text);
  if (access::is_jwt(token)) return well_formed_jwt(token);
  if (access::mark_in(token)) return token;
  if (token.find("eyJ") != std::string_view::npos && !token.starts_with("-----"))
    return bad_content(
        "holds other text around a JWT: write only the JWT, such as the value of access_token");
  return bad_content(
      "holds no valid token: create one with bellwetherctl token. The text is not a JWT either");
}

Result<std::vector<access::Mark>> authorities_in_file(std::string_view text) {
  // Files that were concatenated may each have had a byte order mark, which would hide their first line.
  std::string pem(text);
  for (std::size_t at = 0; (at = pem.find(utf8_mark, at)) != std::string::npos;)
    pem.erase(at, utf8_mark.size());
  const std::unique_ptr<BIO, access::Freed<BIO_free_all>> input(
      access::made(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size()))));
  const auto no_passphrase = [](char*, int, int, void*) { return -1; };
  std::vector<access::Mark> marks;
  bool has_certificate = false;
  while (const access::Certificate certificate{
      PEM_read_bio_X509(input.get(), nullptr, no_passphrase, nullptr)}) {
    has_certificate = true;
    if (const auto mark = mark_if_authority(*certificate)) marks.push_back(*mark);
  }
  ERR_clear_error();
  if (!marks.empty()) return marks;
  return bad_content(std::string(has_certificate ? "holds no CA certificate of a Bellwether cluster"
                                                 : "holds no certificate in PEM format") +
                     ": bellwetherctl authority prints the right one");
}

}  // namespace bellwether::settings
