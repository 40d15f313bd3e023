// api/registry/topic_decoder.hpp: decodes the keys and values of one topic for a search, as the dashboard shows them (SR19).
// Bounds:  it keeps the last schema of the keys and that of the values, and lives for one job.
// Threads: the registry's job.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>

#include "api/registry/records.hpp"
#include "api/registry/task.hpp"
#include "protocol/message_search.hpp"
#include "schema/schema.hpp"

namespace bellwether::registry {

class TopicDecoder {
 public:
  // Both arguments have to outlive the decoder.
  TopicDecoder(const Job& job, std::string_view topic) : job_(job), topic_(topic) {}

  // Returns nullopt if the dashboard shows the bytes themselves.
  std::optional<std::string> json_of(MessageSearch::Field field, std::string_view bytes);

 private:
  // Most messages have the schema of the one before them, so each field remembers what it has looked up.
  struct Known {
    std::optional<SchemaId> id;
    bool is_json = false;
    // This is null for JSON Schema, for an unknown id, and for a schema that cannot be parsed.
    schema::SchemaPtr schema;
    std::optional<bool> has_subject;
  };

  void look_up(SchemaId id, Known& known) const;
  bool has_subject(MessageSearch::Field field, Known& known) const;

  const Job& job_;
  const std::string_view topic_;
  std::array<Known, 2> known_;
};

}  // namespace bellwether::registry
