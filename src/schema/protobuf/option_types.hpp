// schema/protobuf/option_types.hpp: finds the declaration of an option by its name or its number.
// Threads: no state.
#pragma once

#include <string>

#include "schema/protobuf/library.hpp"
#include "schema/walk_budget.hpp"

namespace bellwether::schema::protobuf {

// The standard options come from a table of our own. The custom ones come from the schema's pool, or from
// confluent/meta.proto, which needs no import (SR10). Each function returns null if it finds nothing.
class OptionTypes {
 public:
  // `kind` is the library's type for the options of one kind of element, such as FieldOptions.
  OptionTypes(const pb::DescriptorPool& pool, const pb::Descriptor& kind);

  const pb::DescriptorPool& pool() const { return pool_; }
  const pb::FieldDescriptor* find_by_number(int number) const;
  const pb::FieldDescriptor* find_standard(const std::string& name) const;
  // Searches from the scope outwards. The result may extend any message. Each attempt costs a step.
  const pb::FieldDescriptor* find_extension(const std::string& name, std::string scope,
                                            WalkBudget& budget) const;

 private:
  const pb::DescriptorPool& pool_;
  const pb::Descriptor* standard_;
  // These two are the type that custom options extend, in the schema's pool and in that of
  // confluent/meta.proto.
  const pb::Descriptor* extended_;
  const pb::Descriptor* extended_by_meta_;
};

}  // namespace bellwether::schema::protobuf
