// schema/json/keywords.hpp: which keywords each draft of JSON Schema has, and what their values must be.
// Source:  the meta-schemas of drafts 4, 6, 7, 2019-09 and 2020-12.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/result.hpp"
#include "schema/json/value.hpp"

namespace bellwether::schema::json {

// Clients assume different drafts for a schema that declares none, so there the keywords of all drafts count.
enum class Draft : std::uint8_t { v4, v6, v7, v2019, v2020, undeclared };

// The value is the string of `$schema`. An unknown meta-schema counts as undeclared, and a draft before 4 is
// an error.
Result<Draft> draft_declared_by(const Value& uri);

constexpr bool ignores_siblings_of_ref(Draft draft) { return draft <= Draft::v7; }

// This is a view of a schema object that hides the members which are no keywords in its draft, or have an invalid value.
class Keywords {
 public:
  Keywords(const Value& schema, Draft draft) : schema_(schema), draft_(draft) {}

  // Checks the type of each keyword's value, but does not look into subschemas.
  Result<void> check() const;
  // Returns nullptr if the keyword is absent.
  const Value* operator[](std::string_view name) const;

 private:
  const Value& schema_;
  Draft draft_;
};

}  // namespace bellwether::schema::json
