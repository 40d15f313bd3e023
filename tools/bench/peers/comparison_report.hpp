// bench/peers/comparison_report.hpp: a comparison, for people and for programs. docs/internals/measuring.md describes the JSON: fields
// may be added, none changes its meaning.
// Threads: pure.
#pragma once

#include <string>

#include "peers/comparison.hpp"

namespace bellwether::bench {

std::string summary(const Comparison& comparison);  // two tables
std::string json(const Comparison& comparison);     // one line

}  // namespace bellwether::bench
