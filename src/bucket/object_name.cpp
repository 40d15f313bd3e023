#include "bucket/object_name.hpp"

#include <algorithm>

#include "base/hex.hpp"
#include "base/parse_integer.hpp"
#include "storage/files/file_names.hpp"

namespace bellwether::bucket {
namespace {

constexpr std::array<std::string_view, 4> ending_names = {"run", "entry", "chunk", "snapshot"};
constexpr std::size_t half_id_digits = 16;

std::string id_text(const ObjectId& id) {
  return hex_of(id[0], half_id_digits) + hex_of(id[1], half_id_digits);
}

// Removes the last field and its separator from the text.
std::string_view take_last_field(std::string_view& text, char separator) {
  const std::size_t at = text.rfind(separator);
  if (at == std::string_view::npos) return std::exchange(text, {});
  return std::exchange(text, text.substr(0, at)).substr(at + 1);
}

ObjectId id_in(std::string_view text) {
  const std::size_t half = text.size() / 2;
  return {leading_integer<std::uint64_t>(text.substr(0, half), 16),
          leading_integer<std::uint64_t>(text.substr(half), 16)};
}

}  // namespace

std::string ObjectKey::text() const {
  return folder + storage::numbered_name(name.series, "-") + mark + "/" +
         storage::numbered_name(name.last, "-") + storage::numbered_name(name.time_ms, "-") +
         std::string(ending_names.at(static_cast<std::size_t>(name.ending))) + "-" + id_text(name.id) + "-" +
         id_text(name.parent);
}

std::optional<ObjectKey> parse_key(const std::string& text) {
  std::string_view rest = text;
  ObjectKey key;
  key.name.parent = id_in(take_last_field(rest, '-'));
  key.name.id = id_in(take_last_field(rest, '-'));
  const auto* ending = std::ranges::find(ending_names, take_last_field(rest, '-'));
  if (ending == ending_names.end()) return std::nullopt;
  key.name.ending = static_cast<Ending>(ending - ending_names.begin());
  key.name.time_ms = leading_integer<std::uint64_t>(take_last_field(rest, '-'));
  key.name.last = leading_integer<std::uint64_t>(take_last_field(rest, '/'));
  key.mark = take_last_field(rest, '-');
  key.name.series = leading_integer<std::uint64_t>(take_last_field(rest, '/'));
  key.folder = std::string(rest) + "/";
  const bool has_mark = key.mark == "none" || key.mark == id_text(id_in(key.mark));
  if (!has_mark || rest.empty() || key.name.id == no_parent || key.text() != text) return std::nullopt;
  return key;
}

}  // namespace bellwether::bucket
