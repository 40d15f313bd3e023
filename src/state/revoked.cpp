#include "state/revoked.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "protocol/entry_fields.hpp"

namespace bellwether::state {

bool Revoked::add(const command::Revoke& revocation) {
  const auto is_of_other_secret = [&](const std::string& name) {
    return std::ranges::none_of(revocation.secrets,
                                [&](std::string_view secret) { return name.starts_with(secret); });
  };
  Names names = *names_;
  if (revocation.drops_others) std::erase_if(names, is_of_other_secret);
  for (const std::string_view secret : revocation.secrets)
    names.insert(std::string(secret) + " " + std::string(revocation.name));
  if (names.size() > names_max) return false;
  if (names != *names_) names_ = std::make_shared<const Names>(std::move(names));
  return true;
}

void Revoked::encode(FieldWriter& out) const {
  out.put(static_cast<std::uint32_t>(names_->size()));
  for (const std::string& name : *names_) out.put(std::string_view(name));
}

bool Revoked::decode(FieldReader& in) {
  const auto count = in.take<std::uint32_t>();
  if (count > names_max) return false;
  Names names;
  for (std::uint32_t i = 0; i < count; ++i) {
    std::string name = in.take_text();
    if (!names.empty() && name <= *names.rbegin()) return false;
    names.insert(names.end(), std::move(name));
  }
  if (count > 0) names_ = std::make_shared<const Names>(std::move(names));
  return true;
}

}  // namespace bellwether::state
