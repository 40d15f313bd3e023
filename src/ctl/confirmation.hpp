// ctl/confirmation.hpp: asks whether something is meant that cannot be taken back.
// Threads: one.
#pragma once

#include <string>

#include "ctl/options.hpp"

namespace bellwether::ctl {

// A person at the terminal types `word`, and a script gives it by --confirm. `what_it_is` explains the word. Returns why it is not
// confirmed, or an empty text.
std::string why_unconfirmed(const Options& options, const std::string& word, const std::string& what_it_is);

// For what can be mended, or is usual: a person at a terminal is asked, unless --yes says it. A script has nobody to ask, so it is
// meant. Returns false after it was said that nothing was changed.
bool is_meant(const Options& options, const std::string& question);
// Returns whether is_meant() will ask, for questions that take work to put together.
bool asks_first(const Options& options);

}  // namespace bellwether::ctl
