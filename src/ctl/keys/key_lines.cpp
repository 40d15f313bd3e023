#include "ctl/keys/key_lines.hpp"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <sstream>
#include <utility>

#include "base/base64.hpp"
#include "base/json_bounds.hpp"
#include "base/parse_integer.hpp"
#include "base/printable.hpp"
#include "json_input/json_fields.hpp"

namespace bellwether::ctl {
namespace {

using json_input::bytes_in, json_input::check_fields, json_input::required_bytes_in;
using json_input::InputJson, json_input::wrong;

constexpr std::size_t key_bytes_max = 8 * 1024;

struct KeyEntry {
  InputJson object;
  std::string place;
  bool is_in_list = false;
};
using KeyEntries = std::vector<KeyEntry>;

// A file may have any number of keys, but each needs only a few values.
bool is_too_complex(std::string_view text) {
  constexpr std::size_t values_of_a_key_max = 32;
  constexpr std::size_t other_values_max = 1'000'000;
  std::size_t keys = 0;
  for (std::size_t at = text.find("\"key"); at != std::string_view::npos; at = text.find("\"key", at + 1))
    ++keys;
  return excess_of(text, {.depth_max = 8,
                          .values_max = other_values_max + keys * values_of_a_key_max,
                          .fields_max = 64}) != JsonExcess::none;
}

// etcdctl prints a revision as a number, and etcd's gateway as a text.
void note_revision(const InputJson& object, const char* name, KeyFile& file) {
  const auto field = object.find(name);
  if (field == object.end()) return;
  const std::string digits = field->is_string() ? field->get<std::string>() : field->dump();
  file.revision = std::max(file.revision, parse_integer<std::uint64_t>(digits).value_or(0));
}

// Splits a sequence of JSON values into entries. Consul prints a list of them, and etcd an object around a list.
Result<KeyEntries> entries_of(std::string_view text, KeyFile& file) {
  KeyEntries entries;
  std::istringstream in{std::string(text)};
  std::size_t counted = 0;
  std::ptrdiff_t line = 1;
  const auto line_now = [&] {
    in.clear();
    const auto position = static_cast<std::size_t>(in.tellg());
    line += std::ranges::count(text.substr(counted, position - counted), '\n');
    counted = position;
    return "line " + std::to_string(line);
  };
  while (in.good() && !(in >> std::ws).eof()) {
    const std::string place = line_now();
    const bool is_list = in.peek() == '[';
    InputJson value;
    try {
      in >> value;
    } catch (const InputJson::exception& error) {
      // The library's text has the form "[id] parse error at line 1, column 9: context - cause".
      const std::string what = error.what();
      const std::size_t column = what.find("column "), cause = what.find(" - ");
      const std::string detail = column == std::string::npos || cause == std::string::npos
                                     ? ""
                                     : " (" + what.substr(column, what.find(':', column) - column) + ": " +
                                           printable(what.substr(cause + 3, 80)) + ")";
      return wrong((is_list ? line_now() : place) +
                   R"(: it is not JSON like {"key":"app/limit","value":"5"})" + detail);
    }
    if (value.contains("header") || value.contains("kvs")) {
      if (value["more"] == true)
        file.warnings.emplace_back("etcd has more keys than etcdctl --limit has printed");
      note_revision(value["header"], "revision", file);
      value = value.contains("kvs") ? InputJson(std::move(value["kvs"])) : InputJson::array();
    }
    if (!value.is_array()) {
      entries.push_back({std::move(value), place});
      continue;
    }
    for (InputJson& item : value)
      entries.push_back({std::move(item), "entry " + std::to_string(entries.size() + 1), true});
  }
  return entries;
}

std::optional<std::string_view> base64_text_in(const KeyEntry& entry, const char* name) {
  const auto field = entry.object.find(name);
  if (field == entry.object.end() || !field->is_string()) return std::nullopt;
  const std::string_view text = field->get_ref<const std::string&>();
  return from_base64(text) ? std::optional(text) : std::nullopt;
}

// Consul prints key, flags and value in this order. `export` prints the flags last, and only if they are not 0.
bool is_like_consul(const KeyEntry& entry) {
  const InputJson& object = entry.object;
  if (!object.contains("flags") || std::prev(object.end()).key() == "flags") return false;
  return (object.begin().key() == "key" || object.at("flags") == 0) && base64_text_in(entry, "value");
}

Result<std::string_view> recognize_format(const KeyEntries& entries, std::vector<std::string>& warnings) {
  const auto any = [&entries](auto test) { return std::ranges::any_of(entries, test); };
  const auto all = [&entries](auto test) { return std::ranges::all_of(entries, test); };
  const auto has = [](const char* name) {
    return [name](const KeyEntry& one) { return one.object.contains(name); };
  };
  const auto is_padded = [](const KeyEntry& one) {
    return base64_text_in(one, "value").value_or("").ends_with('=');
  };
  if (any(has("topic")) || any(has("offset"))) return wrong("it has messages, not keys: add --topic NAME");
  if (any(has("mod_revision"))) {
    if (any(has("value"))) return "etcd";
    return wrong("no key has a value, as with etcdctl --keys-only; --format etcd stores empty values");
  }
  if (all(&KeyEntry::is_in_list) && any(is_like_consul)) return "consul";
  if (all(is_like_consul) && any(is_padded)) {
    warnings.emplace_back(
        "the values are decoded as Consul's base64; --format bellwether stores them as text");
    return "consul";
  }
  if (any([](const KeyEntry& one) {
        return one.is_in_list || (is_like_consul(one) && one.object.at("value") != "");
      }))
    return wrong("the values may be text or base64: add --format bellwether, consul or etcd");
  // Such lines may come from `export`, too, so they cannot be refused.
  if (any(is_padded) && all([](const KeyEntry& one) { return base64_text_in(one, "value").has_value(); }))
    warnings.emplace_back(
        "all values look like base64, but are stored as text; --format consul or etcd decodes them");
  return "bellwether";
}

std::string why_no_key(const std::string& key) {
  if (key.empty()) return "the key is empty";
  if (key.front() == '\0') return "the key begins with a zero byte, as only the cluster's own keys do";
  return key.size() > key_bytes_max ? "the key has more than 8 KiB" : "";
}

Result<KeyLine> read_key(const InputJson& object, std::string_view format) {
  const bool is_own = format == "bellwether";
  const bool is_etcd = format == "etcd";
  const auto known =
      is_own ? check_fields(object, {"key", "key_base64", "value", "base64", "flags", "lease"})
      : is_etcd
          ? check_fields(object, {"key", "value", "create_revision", "mod_revision", "version", "lease"})
          : check_fields(object, {"key", "value", "flags", "namespace", "partition"});
  if (!known) return std::unexpected(known.error());
  auto key =
      is_etcd ? required_bytes_in(object, nullptr, "key") : required_bytes_in(object, "key", "key_base64");
  if (!key) return std::unexpected(std::move(key.error()));
  if (std::string why = why_no_key(*key); !why.empty()) return wrong(std::move(why));
  // etcd omits an empty value.
  auto value = is_own ? required_bytes_in(object, "value", "base64")
                      : bytes_in(object, nullptr, "value").transform([](const auto& bytes) {
                          return bytes.value_or("");
                        });
  if (!value) return std::unexpected(std::move(value.error()));
  if (value->size() > etcd_request_bytes_max)
    return wrong("the value of " + printable(*key) + " has more than 1.5 MiB");
  const InputJson flags = object.value("flags", InputJson(0U));
  if (!flags.is_number_unsigned()) return wrong("\"flags\" has to be a whole number from 0 to 2^64-1");
  if (flags != 0 && value->size() > consul_value_bytes_max)
    return wrong("the value of " + printable(*key) +
                 " has more than 512 KiB, which is too much for a key with flags");
  return KeyLine{.key = *std::move(key), .value = *std::move(value), .flags = flags.get<std::uint64_t>()};
}

}  // namespace

Result<KeyFile> read_key_file(std::string_view text, std::string_view format) {
  if (text.find('\0') != std::string_view::npos)
    return wrong(
        "it is a binary file, perhaps a snapshot; export the keys with etcdctl get '' --prefix -w json, or "
        "with consul kv export");
  if (is_too_complex(text))
    return wrong(
        R"(it has more levels or values than a list of keys like {"key":"app/limit","value":"5"}; messages need --topic NAME)");
  KeyFile file;
  const auto entries = entries_of(text, file);
  if (!entries) return std::unexpected(entries.error());
  const auto chosen = format.empty() ? recognize_format(*entries, file.warnings) : format;
  if (!chosen) return std::unexpected(chosen.error());
  std::map<std::string, std::string_view> place_of_key;
  for (const KeyEntry& entry : *entries) {
    auto read = read_key(entry.object, *chosen);
    if (!read) return wrong(entry.place + ": " + read.error().what);
    const auto [first, is_new] = place_of_key.emplace(read->key, entry.place);
    if (!is_new) {
      return wrong(entry.place + ": it has the key " + printable(read->key) + " of " +
                   std::string(first->second) + " once more");
    }
    read->place = entry.place;
    note_revision(entry.object, "mod_revision", file);
    const InputJson lease = entry.object.value("lease", InputJson());
    if (lease.is_null() || lease == 0 || lease == "0") file.keys.push_back(*std::move(read));
  }
  if (const std::size_t leased = entries->size() - file.keys.size(); leased > 0)
    file.warnings.push_back("keys with a lease would never expire, and are left out: " +
                            std::to_string(leased));
  return file;
}

}  // namespace bellwether::ctl
