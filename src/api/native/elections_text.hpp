// api/native/elections_text.hpp: what a node saw of leaders, as GET /v1/elections answers it.
// Threads: no state.
#pragma once

#include <string>
#include <vector>

#include "service/service.hpp"

namespace bellwether::http {

std::string json_of(const std::vector<service::Service::Sighting>& sightings);  // one line

}  // namespace bellwether::http
