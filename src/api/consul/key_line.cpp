#include "api/consul/key_line.hpp"

#include <string_view>

#include "base/base64.hpp"
#include "base/json_text.hpp"

namespace bellwether::consul {
namespace {

void add_field(std::string& text, std::string_view name, std::string_view name_of_base64,
               std::string_view bytes) {
  const std::size_t begin = text.size();
  text.append("\"").append(name).append("\":");
  if (append_json_text(text, bytes)) return;
  text.resize(begin);
  text.append("\"").append(name_of_base64).append("\":\"").append(to_base64(bytes)).append("\"");
}

}  // namespace

void add_key_line(std::string& text, const KeyRecord& record, const state::Sessions& sessions) {
  text += '{';
  add_field(text, "key", "key_base64", record.key);
  text += ',';
  add_field(text, "value", "base64", record.value);
  if (record.flags != 0) text.append(",\"flags\":").append(std::to_string(record.flags));
  const Session* holder = sessions.find(record.holder);
  if (record.lease != no_lease || (holder != nullptr && holder->deletes_keys)) text += ",\"lease\":true";
  text += "}\n";
}

}  // namespace bellwether::consul
