#include "api/kafka/error_codes.hpp"

#include <cctype>
#include <map>
#include <string>

namespace bellwether::kafka {

std::string_view name_of(Code code) {
  static const auto names = [] {
#define BELLWETHER_NAMED(name, number) {Code::name, #name},
    std::map<Code, std::string> all = {BELLWETHER_KAFKA_CODES(BELLWETHER_NAMED)};
#undef BELLWETHER_NAMED
    for (auto& [known, name] : all) {
      for (char& letter : name) letter = static_cast<char>(std::toupper(letter));
    }
    return all;
  }();
  const auto found = names.find(code);
  return found != names.end() ? found->second : names.at(Code::unknown_server_error);
}

}  // namespace bellwether::kafka
