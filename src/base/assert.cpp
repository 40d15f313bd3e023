#include "base/assert.hpp"

#include <cstdlib>

#include "base/journal.hpp"

namespace bellwether {

void assertion_failed(const char* expression, const char* file, int line) {
  journal::print(journal::Priority::critical,
                 std::string(file) + ":" + std::to_string(line) + ": assertion failed: " + expression + "\n");
  std::abort();
}

}  // namespace bellwether
