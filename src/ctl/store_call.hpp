// ctl/store_call.hpp: calls for the store, to whichever of the named members answers.
// Threads: one.
#pragma once

#include <string>

#include "base/result.hpp"
#include "client/http_call.hpp"
#include "ctl/http_attempt.hpp"
#include "ctl/options.hpp"

namespace bellwether::ctl {

std::string path_of_key(const std::string& key);
// Asks one member after the other. If none serves the call, returns the last response, or else the last error.
Result<client::HttpAnswer> ask_store(const Options& options, const client::HttpCall& call,
                                     Retry retry = Retry::reads_only);
// On a terminal the text is shown, and nothing in it moves the cursor. A program gets it byte for byte.
std::string for_reader(std::string text);
std::string why_refused_by_store(const client::HttpAnswer& answer);
int refused_by_store(const client::HttpAnswer& answer);  // says why on stderr, and is 1

}  // namespace bellwether::ctl
