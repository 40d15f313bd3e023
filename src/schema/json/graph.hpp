// schema/json/graph.hpp: checks the documents of a schema, and builds its nodes with all references resolved.
// Cost:    each subschema is built once. The recursion follows the nesting of the text, and never a
//          reference.
#pragma once

#include <deque>
#include <vector>

#include "base/result.hpp"
#include "schema/json/node.hpp"
#include "schema/json/value.hpp"

namespace bellwether::schema::json {

// The main document comes first. The nodes are added to `nodes`, and the main document's is returned.
//
// In the imports, and in the main document if `is_lenient`, a keyword with an invalid value is ignored. A subschema or a
// reference that cannot be understood there becomes a constraint, which only an equal one satisfies (SR7).
Result<const Node*> build_graph(const std::vector<Document>& documents, std::deque<Node>& nodes,
                                bool is_lenient);

}  // namespace bellwether::schema::json
