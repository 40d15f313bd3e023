// protocol/field_names.hpp: the names of JSON fields and table columns for topics and consumer groups. A request in an
// older spelling gets its response in the older names.
#pragma once

namespace bellwether {

struct FieldNames {
  const char* topic;
  const char* topics;
  const char* partition;
  const char* partitions;
  const char* retention;
  const char* retention_ms;
  const char* group;
  const char* groups;
  // These two name a group's committed offsets.
  const char* offset;
  const char* offsets;
  const char* lag;
};

inline constexpr FieldNames standard_words = {"topic",     "topics",       "partition", "partitions",
                                              "retention", "retention_ms", "group",     "groups",
                                              "offset",    "offsets",      "lag"};
inline constexpr FieldNames older_words = {"log",    "logs",    "part", "parts",  "retain", "retain_ms",
                                           "reader", "readers", "next", "places", "behind"};

}  // namespace bellwether
