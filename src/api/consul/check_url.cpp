#include "api/consul/check_url.hpp"

#include <algorithm>

#include "api/http/request.hpp"
#include "base/base64.hpp"
#include "base/percent.hpp"
#include "settings/plain_text.hpp"

namespace bellwether::consul {
namespace {

std::string with_default_host(const std::string& address) {
  return address.rfind(':') == 0 ? "localhost" + address : address;
}

// An explicit header wins, as in Go's HTTP client.
void add_basic_authorization(catalog::NamedTexts& headers, std::string user_info) {
  const auto is_authorization = [](const auto& header) {
    return http::is_same_word(header.first, "authorization");
  };
  if (std::ranges::any_of(headers, is_authorization)) return;
  if (user_info.find(':') == std::string::npos) user_info += ':';
  headers.emplace_back("Authorization", "Basic " + to_base64(percent_decoded(user_info)));
}

}  // namespace

void normalize_target(catalog::Check& check) {
  constexpr std::string_view after_scheme = "://";
  const std::string url = check.target;
  const std::size_t scheme_end = url.find(after_scheme);
  if (check.kind != catalog::Check::Kind::http || scheme_end == std::string::npos) {
    check.target = with_default_host(url);
    return;
  }
  const std::size_t authority_at = scheme_end + after_scheme.size();
  const std::size_t path_at = std::min(url.find_first_of("/?#", authority_at), url.size());
  std::string authority = url.substr(authority_at, path_at - authority_at);
  if (const std::size_t at = authority.rfind('@'); at != std::string::npos) {
    add_basic_authorization(check.headers, authority.substr(0, at));
    authority.erase(0, at + 1);
  }
  check.target = settings::lower_case(url.substr(0, authority_at)) + with_default_host(authority);
  for (const char& letter : url.substr(path_at))
    check.target += letter == ' ' ? "%20" : std::string_view(&letter, 1);
}

}  // namespace bellwether::consul
