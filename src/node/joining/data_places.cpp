#include "node/joining/data_places.hpp"

#include <algorithm>
#include <fstream>
#include <system_error>

#include "base/join.hpp"
#include "settings/shell_word.hpp"
#include "settings/state_folder.hpp"

namespace bellwether::node {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t places_max = 8;

bool has_data(const fs::path& directory) {
  std::error_code error;
  return fs::exists(directory / "identity.json", error);
}

void add(const fs::path& place, std::vector<fs::path>& places) {
  if (std::ranges::find(places, place) == places.end()) places.push_back(place);
}

}  // namespace

DataPlaces::DataPlaces(EnvironmentLookup environment, std::uint16_t port) : port_(std::to_string(port)) {
  const fs::path folder = settings::state_folder(environment);
  if (!folder.empty()) file_ = folder / port_;
}

std::vector<fs::path> DataPlaces::noted() const {
  std::vector<fs::path> places;
  std::ifstream file(file_);
  for (std::string line; std::getline(file, line);) add(line, places);
  return places;
}

// The newest place stands last in the file. Errors are ignored: a node also starts if the home directory cannot be written.
void DataPlaces::note(const fs::path& directory) const {
  if (file_.empty()) return;
  std::vector<fs::path> places = noted();
  if (!places.empty() && places.back() == directory) return;
  std::erase(places, directory);
  places.push_back(directory);
  if (places.size() > places_max) places.erase(places.begin());
  std::error_code ignored;
  fs::create_directories(file_.parent_path(), ignored);
  std::ofstream file(file_);
  for (const fs::path& place : places) file << place.string() << '\n';
}

std::vector<fs::path> DataPlaces::besides(const fs::path& directory) const {
  std::vector<fs::path> places = file_.empty() ? std::vector<fs::path>() : noted();
  std::ranges::reverse(places);
  // A default directory is FOLDER/bellwether-data/PORT.
  const fs::path folder = directory.parent_path().parent_path();
  for (fs::path above = folder; above.has_relative_path();) {
    above = above.parent_path();
    add(above / "bellwether-data" / port_, places);
  }
  std::erase_if(places, [&](const fs::path& place) { return place == directory || !has_data(place); });
  return places;
}

std::string data_elsewhere(const std::vector<fs::path>& places) {
  if (places.empty()) return {};
  std::string listed;
  for (const fs::path& place : places) add_to_list(listed, place.string(), ", and in ");
  return "there is data of a node on this port in " + listed +
         ", which is not used: without --data-dir a node keeps its data in the folder in which it is "
         "started. To go on with "
         "that data, stop this node and start it with --data-dir " +
         settings::shell_word(places.front().string());
}

}  // namespace bellwether::node
