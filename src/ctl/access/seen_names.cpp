#include "ctl/access/seen_names.hpp"

#include <nlohmann/json.hpp>

#include "base/join.hpp"
#include "base/printable.hpp"
#include "ctl/http_calls.hpp"

namespace bellwether::ctl {

void SeenNames::add_from(const Options& options, const std::string& member) {
  const auto response = ask_http({member}, options.timeout, {.target = "/v1/tokens"});
  const auto body =
      nlohmann::json::parse(response && response->status == 200 ? response->body : "{}", nullptr, false);
  has_all_providers = has_all_providers && body.contains("providers");
  if (!body.contains("tokens")) return;
  providers.merge(body.value("providers", std::set<std::string>()));
  for (const auto& token : body.at("tokens")) {
    std::string& email = emails[token.value("name", "")];
    email = token.value("email", email);
  }
}

std::string SeenNames::in_words() const {
  constexpr std::size_t listed_names_max = 50;
  std::string text;
  std::size_t listed = 0;
  for (const auto& [name, email] : emails) {
    if (listed++ == listed_names_max)
      return text + " and " + std::to_string(emails.size() - listed_names_max) +
             " more (see bellwetherctl tokens)";
    add_to_list(text, name + (email.empty() ? "" : " <" + printable(email) + ">"));
  }
  return text;
}

}  // namespace bellwether::ctl
