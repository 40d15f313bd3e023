// schema/avro/names.hpp: the names of Avro's types, fields and symbols, and how an error shows them.
// Source:  the Avro specification 1.12, "Names".
#pragma once

#include <compare>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace bellwether::schema::avro {

// Names sort by their simple name first, so those that differ only in the namespace are neighbours.
struct Name {
  std::string simple;
  // The null namespace is empty. The text is shared, because thousands of names may inherit one long namespace.
  std::string_view space;

  auto operator<=>(const Name&) const = default;
  std::string full() const { return space.empty() ? simple : std::string(space) + "." + simple; }
};

// A name without a dot is in the enclosing namespace. The result points into one of the arguments.
Name split_name(std::string_view text, std::string_view enclosing_space);

// These two return why the text is invalid, or nullopt.
std::optional<std::string> name_problem(std::string_view simple_name);
std::optional<std::string> namespace_problem(std::string_view space);

// Returns the start of a client's text in quotes, safe to show.
std::string in_quotes(std::string_view text);

// A path holds the fields that lead to the current place of a walk.
class FieldPath {
 public:
  // The field is part of the path for as long as the step exists. Its name must outlive the step.
  class Step {
   public:
    Step(FieldPath& path, std::string_view field) : path_(path) { path_.fields_.push_back(field); }
    ~Step() { path_.fields_.pop_back(); }
    Step(const Step&) = delete;
    Step& operator=(const Step&) = delete;

   private:
    FieldPath& path_;
  };

  // Returns "field address.zip: CAUSE", or only the cause outside of any field.
  std::string describe(std::string_view cause) const;

 private:
  std::vector<std::string_view> fields_;
};

}  // namespace bellwether::schema::avro
