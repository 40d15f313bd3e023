#include "state/revoked.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "protocol/entry_fields.hpp"
#include "protocol/login_revocation.hpp"

namespace bellwether::state {
namespace {

// The mark of zeros alone does not make a login. Older releases store a token's name under any mark that the
// client names, and drop it again, and all releases have to agree on that.
bool is_bearer_of_login(std::string_view bearer) {
  return bearer.starts_with(command::login_mark) && bearer.find(':') != std::string_view::npos;
}

// Returns the least text after all that begin with the prefix, or nullopt if there is none.
std::optional<std::string> end_of_prefix(std::string_view prefix) {
  std::string end(prefix.substr(0, prefix.find_last_not_of('\xff') + 1));
  if (end.empty()) return std::nullopt;
  end.back() = static_cast<char>(static_cast<unsigned char>(end.back()) + 1);
  return end;
}

}  // namespace

std::size_t Revoked::Order::summary_of(const Item& name) { return is_bearer_of_login(name) ? 0 : 1; }

bool Revoked::add(const command::Revoke& revocation) {
  Revoked next = *this;
  if (revocation.drops_others) next.drop_tokens_of_other_secrets(revocation.secrets);
  const auto change_under = [&](std::string_view mark) {
    std::string bearer = std::string(mark) + " " + std::string(revocation.name);
    if (next.has(bearer) != revocation.undoes) return;
    revocation.undoes ? next.names_.erase(bearer) : next.names_.put(std::move(bearer));
    next.mark_changed();
  };
  if (revocation.undoes || command::is_of_login(revocation)) {
    change_under(command::login_mark);
  } else {
    std::ranges::for_each(revocation.secrets, change_under);
  }
  if (next.size() > names_max) return false;
  *this = std::move(next);
  return true;
}

// The search skips logins and all names of a secret that stays, so a revocation does not look at every name.
void Revoked::drop_tokens_of_other_secrets(const std::vector<std::string_view>& secrets) {
  for (std::optional<std::string> from = ""; from;) {
    const std::string_view first = *from;
    std::string name;
    const bool has_none = names_.visit(
        {.first = &first}, [](std::size_t tokens) { return tokens > 0; },
        [&name](const std::string& found) {
          name = found;
          return is_bearer_of_login(found);
        });
    if (has_none) return;
    const auto secret = std::ranges::find_if(secrets, [&](auto mark) { return name.starts_with(mark); });
    if (secret != secrets.end()) {
      from = end_of_prefix(*secret);
      continue;
    }
    names_.erase(name);
    mark_changed();
    from = std::move(name);
  }
}

std::shared_ptr<const Revoked::Names> Revoked::names() const {
  auto names = std::make_shared<Names>();
  names_.visit({}, [&](const std::string& name) { return names->insert(names->end(), name), true; });
  return names;
}

void Revoked::encode(FieldWriter& out) const {
  out.put(static_cast<std::uint32_t>(size()));
  names_.visit({}, [&out](const std::string& name) { return out.put(std::string_view(name)), true; });
}

bool Revoked::decode(FieldReader& in) {
  const auto count = in.take<std::uint32_t>();
  if (count > names_max) return false;
  std::vector<std::string> names;
  for (std::uint32_t i = 0; i < count; ++i) {
    std::string name = in.take_text();
    if (!names.empty() && name <= names.back()) return false;
    names.push_back(std::move(name));
  }
  names_ = Tree<Order>::of(names);
  if (count > 0) mark_changed();
  return true;
}

}  // namespace bellwether::state
