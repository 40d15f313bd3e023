// protocol/catalog_names.hpp: what programs without the service catalog need to know about its traces in the store.
// api/catalog/catalog.hpp has the whole layout.
#pragma once

#include <string_view>

namespace bellwether {

// The sessions of TTL checks have this name. Lists of sessions leave them out.
constexpr std::string_view check_session_name{"\0check", 6};
// Each instance that was registered at a member has one key with this prefix.
constexpr std::string_view service_id_prefix{"\0service-id\0", 12};

}  // namespace bellwether
