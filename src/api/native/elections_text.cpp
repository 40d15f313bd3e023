#include "api/native/elections_text.hpp"

#include <nlohmann/json.hpp>

#include "protocol/plain_json.hpp"

namespace bellwether::http {
namespace {

using nlohmann::ordered_json;

ordered_json object_of(const service::Service::Sighting& sighting) {
  ordered_json object;
  object["time"] = rfc3339(sighting.time_ms);
  object["leader"] = nullptr;
  if (const auto& leader = sighting.leader) {
    object["leader"] = {{"id", number(leader->id)}, {"address", leader->address}};
  }
  const Ballot& ballot = sighting.ballot;
  object["ballot"] = {{"round", ballot.round}, {"priority", ballot.priority}, {"id", number(ballot.id)}};
  return object;
}

}  // namespace

std::string json_of(const std::vector<service::Service::Sighting>& sightings) {
  ordered_json list = ordered_json::array();
  for (const auto& sighting : sightings) list.push_back(object_of(sighting));
  return ordered_json{{"elections", std::move(list)}}.dump() + "\n";
}

}  // namespace bellwether::http
