// api/registry/fingerprint.hpp: derives a schema's identity, and its id, from its content (SR4). Both are stored
// formats, which docs/internals/schema-registry.md defines.
// Threads: no state.
#pragma once

#include <string_view>
#include <vector>

#include "api/registry/records.hpp"
#include "api/registry/view.hpp"

namespace bellwether::registry {

// Go prints a JSON number of seven digits with an exponent, so derived ids have six.
constexpr SchemaId first_derived_id = 200'000;
constexpr SchemaId derived_ids = 800'000;

// The references name existing versions, in any order.
Fingerprint fingerprint_of(const View& view, schema::Format format, std::string_view canonical_form,
                           std::vector<Reference> references);

// Returns the id that the fingerprint gives, or the next one that no fingerprint has had.
SchemaId derive_id(const View& view, const Fingerprint& fingerprint);

// Returns true if the id does not follow from its fingerprint, so that another kind of registry has chosen it.
bool is_foreign_id(const View& view, SchemaId id);

}  // namespace bellwether::registry
