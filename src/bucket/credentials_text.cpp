#include "bucket/credentials_text.hpp"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <span>
#include <vector>

#include "base/printable.hpp"
#include "settings/plain_text.hpp"

namespace bellwether::bucket {
namespace {

using KeyField = std::string AccessKey::*;
using Texts = std::vector<std::string_view>;

constexpr int credentials_depth_max = 4;

std::unexpected<Error> bad_credentials(std::string why) {
  return failure(std::errc::invalid_argument, std::move(why));
}

// "Access key ID", "AccessKeyId" and "export AWS_ACCESS_KEY_ID" name the same field. Returns null for other names.
KeyField field_called(std::string_view spelling) {
  std::string name = ascii::lower_case(spelling);
  std::erase_if(name, [](char letter) { return !ascii::is_alphanumeric(letter); });
  for (const std::string_view prefix : {"export", "set", "env", "aws"}) {
    if (name.starts_with(prefix)) name.erase(0, prefix.size());
  }
  if (name == "accesskeyid" || name == "accesskey") return &AccessKey::id;
  if (name == "secretaccesskey" || name == "secretkey") return &AccessKey::secret;
  return name == "sessiontoken" || name == "securitytoken" ? &AccessKey::session_token : nullptr;
}

// A separator between double quotes does not count, unless it ends the line.
Texts split_at(std::string_view text, std::string_view separators) {
  Texts parts;
  bool is_quoted = false;
  std::size_t begin = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '"') is_quoted = !is_quoted;
    if (text[at] == '\r' || text[at] == '\n') is_quoted = false;
    if (is_quoted || separators.find(text[at]) == std::string_view::npos) continue;
    parts.push_back(text.substr(begin, at - begin));
    begin = at + 1;
  }
  parts.push_back(text.substr(begin));
  return parts;
}

Result<AccessKey> only_key_among(const std::vector<AccessKey>& keys) {
  const auto differs = [&](const AccessKey& key) {
    return key.id != keys[0].id || key.secret != keys[0].secret;
  };
  if (std::ranges::any_of(keys, differs))
    return bad_credentials("has several access keys, but may have only one");
  return checked_key(keys.empty() ? AccessKey() : keys.front());
}

void collect_json_keys(const nlohmann::json& json, int depth, std::vector<AccessKey>& keys) {
  if (!json.is_structured() || depth > credentials_depth_max) return;
  AccessKey key;
  for (const auto& item : json.items()) {
    const KeyField field = field_called(item.key());
    if (field != nullptr && item.value().is_string())
      key.*field = settings::trimmed(item.value().get_ref<const std::string&>());
  }
  // Containers and instances use this name. In any other spelling or format it may be an unrelated token.
  if (key.session_token.empty() && json.contains("Token") && json.at("Token").is_string())
    key.session_token = settings::trimmed(json.at("Token").get_ref<const std::string&>());
  if (!key.id.empty() || !key.secret.empty()) return keys.push_back(std::move(key));
  for (const nlohmann::json& child : json) collect_json_keys(child, depth + 1, keys);
}

Result<AccessKey> key_in_table(const Texts& header, std::span<const std::string_view> rows,
                               std::string_view separator) {
  std::vector<AccessKey> keys;
  for (const std::string_view row : rows) {
    const Texts cells = split_at(row, separator);
    AccessKey key;
    for (std::size_t column = 0; column < std::min(header.size(), cells.size()); ++column) {
      if (const KeyField field = field_called(header[column])) key.*field = settings::unquoted(cells[column]);
    }
    if (!key.id.empty() && !key.secret.empty() && cells != header) keys.push_back(std::move(key));
  }
  if (keys.empty()) return bad_credentials("has no row with both an access key ID and a secret access key");
  return only_key_among(keys);
}

Result<AccessKey> key_of_profile(const std::map<std::string, AccessKey>& profiles,
                                 const std::string& profile) {
  if (profiles.empty()) return checked_key({});
  const std::string wanted = profile.empty() ? "default" : profile;
  const bool has_no_choice = profiles.size() == 1 && (profile.empty() || profiles.contains(""));
  const auto chosen = has_no_choice ? profiles.begin() : profiles.find(wanted);
  if (chosen != profiles.end() && (has_no_choice || !chosen->second.id.empty()))
    return checked_key(chosen->second);
  std::string names;
  for (const auto& [name, key] : profiles) {
    if (!name.empty() && !key.id.empty()) names.append(" [").append(printable(name)).append("]");
  }
  return bad_credentials("has no access key in the profile [" + printable(wanted) + "]" +
                         (names.empty() ? "" : ", but --bucket-profile can choose among" + names));
}

std::string_view value_before_comment(std::string_view text) {
  text = settings::trimmed(text);
  for (const std::string_view mark : {" #", "\t#", " ;", "\t;"}) text = text.substr(0, text.find(mark));
  return settings::unquoted(text);
}

Result<AccessKey> key_in_sections(const Texts& lines, const std::string& profile) {
  std::map<std::string, AccessKey> profiles;
  std::string section;
  for (const std::string_view raw : lines) {
    const std::string_view line = settings::trimmed(raw);
    if (line.starts_with(';')) continue;
    if (line.starts_with('[')) {
      const std::string_view name = settings::trimmed(line.substr(1, line.find(']') - 1));
      // ~/.aws/config writes [profile NAME].
      section = settings::unquoted(name.starts_with("profile ") ? name.substr(name.find(' ')) : name);
      profiles.try_emplace(section);
      continue;
    }
    const std::size_t sign = line.find_first_of(line.starts_with('$') ? "=" : "=:");
    const KeyField field = field_called(line.substr(0, sign));
    if (field == nullptr || sign == std::string_view::npos) continue;
    const std::string_view value = value_before_comment(line.substr(sign + 1));
    std::string& known = profiles[section].*field;
    if (!known.empty() && known != value)
      return bad_credentials("has two values for " + printable(settings::trimmed(line.substr(0, sign))));
    known = value;
  }
  return key_of_profile(profiles, profile);
}

}  // namespace

Result<AccessKey> checked_key(AccessKey key) {
  if (key.id.empty() && key.secret.empty())
    return bad_credentials(
        "has no access key (the formats are those of ~/.aws/credentials, of the console's CSV file, and JSON "
        "with AccessKeyId and SecretAccessKey)");
  if (key.id.empty()) return bad_credentials("has no AccessKeyId or aws_access_key_id");
  if (key.secret.empty()) return bad_credentials("has no SecretAccessKey or aws_secret_access_key");
  const auto is_visible = [](char letter) { return letter > ' ' && letter <= '~'; };
  if (!std::ranges::all_of(key.id, is_visible))
    return bad_credentials("has a space or a character other than ASCII within the access key ID");
  if (!std::ranges::all_of(key.session_token, is_visible))
    return bad_credentials("has a space or a character other than ASCII within the session token");
  return key;
}

Result<AccessKey> parse_credentials(std::string_view whole, const std::string& profile) {
  if (whole.find('\0') != std::string_view::npos)
    return bad_credentials("contains zero bytes: save it as UTF-8");
  const std::string_view text = settings::trimmed(whole);
  if (const auto json = nlohmann::json::parse(text, nullptr, false, true); json.is_structured()) {
    std::vector<AccessKey> keys;
    collect_json_keys(json, 0, keys);
    return only_key_among(keys);
  }
  Texts lines = split_at(whole, "\r\n");
  std::erase_if(lines, [](std::string_view line) { return settings::trimmed(line).starts_with('#'); });
  if (std::ranges::any_of(lines, [](std::string_view line) {
        return ascii::trim(settings::trimmed(line), "[ ").starts_with('{');
      }))
    return bad_credentials("is not valid JSON (look for a missing or extra comma, quote or brace)");
  for (std::size_t at = 0; at < lines.size(); ++at) {
    for (const std::string_view separator : {",", ";", "\t", "|"}) {
      const Texts header = split_at(lines[at], separator);
      const auto has = [&](KeyField field) { return std::ranges::count(header, field, field_called) > 0; };
      if (has(&AccessKey::id) && has(&AccessKey::secret))
        return key_in_table(header, std::span(lines).subspan(at + 1), separator);
    }
  }
  return key_in_sections(lines, profile);
}

}  // namespace bellwether::bucket
