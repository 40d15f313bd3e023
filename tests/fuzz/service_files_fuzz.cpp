// The files of an agent's --config-dir. An error names its file, and what is accepted has ids of its own and
// can be stored.
#include <set>
#include <string>

#include "agent/service_files.hpp"
#include "base/assert.hpp"
#include "input.hpp"

// A form feed separates the files.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace bellwether;
  const std::string text = fuzz::Input(data, size).text(size);
  std::vector<std::pair<std::string, std::string>> texts;
  for (std::size_t first = 0, end = 0; first < text.size(); first = end + 1) {
    end = std::min(text.find('\f', first), text.size());
    texts.emplace_back("file" + std::to_string(texts.size()), text.substr(first, end - first));
  }
  const Result<agent::ServiceFiles> files = agent::read_service_texts(texts);
  if (!files) {
    BELLWETHER_ASSERT(files.error().what.starts_with("file"));
    return 0;
  }
  for (const std::string& flaw : files->flaws) BELLWETHER_ASSERT(flaw.starts_with("file"));
  std::set<std::string> service_ids;
  std::set<std::string> check_ids{std::string(catalog::host_check_id)};
  for (const auto& [service, checks] : files->services) {
    BELLWETHER_ASSERT(service_ids.insert(service.id).second &&
                      checks.size() <= catalog::Registry::checks_max);
    for (const auto& defined : checks) BELLWETHER_ASSERT(check_ids.insert(defined.check.id).second);
  }
  for (const catalog::Instance& instance : files->instances())
    BELLWETHER_ASSERT(catalog::read_service(catalog::encoded(instance.service)) == instance.service);
  return 0;
}
