#include "text.hpp"

#include <format>

// The option L makes std::format read the locale, which a shared library has to share with its program.
std::string formatted_text() { return std::format("{:>3} {:.2f} {:L}", "a", 1.5, 1000); }
