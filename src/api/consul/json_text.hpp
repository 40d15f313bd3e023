// api/consul/json_text.hpp: answers that are put together item by item, each by a JsonWriter of its own.
// Threads: one.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/json_writer.hpp"

namespace bellwether::consul {

// Returns what the writer has written, without the line break.
inline std::string text_of(JsonWriter& writer) {
  std::string line = writer.take_line();
  line.pop_back();
  return line;
}

// Returns the text as a JSON string, whatever bytes it has.
inline std::string json_string(std::string_view text) {
  JsonWriter writer;
  writer.item(text);
  return text_of(writer);
}

class JsonList {
 public:
  void add(std::string_view item) {
    if (text_.size() > 1) text_ += ',';
    text_ += item;
  }
  std::string take() { return std::move(text_) + "]"; }

 private:
  std::string text_ = "[";
};

// An object whose fields are named by users.
class JsonMap {
 public:
  void add(std::string_view name, std::string_view json) {
    if (text_.size() > 1) text_ += ',';
    text_ += json_string(name);
    text_ += ':';
    text_ += json;
  }
  std::string take() { return std::move(text_) + "}"; }

 private:
  std::string text_ = "{";
};

inline std::string json_of_texts(const std::vector<std::pair<std::string, std::string>>& texts) {
  JsonMap map;
  for (const auto& [name, value] : texts) map.add(name, json_string(value));
  return map.take();
}

}  // namespace bellwether::consul
