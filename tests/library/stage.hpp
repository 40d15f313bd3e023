// tests/library/stage.hpp: what the library's cases need beside the library. They ask the script that has started the nodes
// (tests/cluster/clients/library_test.py) by a line on stdout, and read its answer from stdin.
#pragma once

#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "bellwether/client.hpp"

namespace bellwether::stage {

// Calls the script's method `order_NAME` with the other words, and returns its answer when it is done.
std::string order(const std::vector<std::string>& words);

// Returns a name for a log or a key that no other case uses.
std::string own_name();

std::vector<std::string> texts_in(Client& client, const std::string& log);
std::vector<std::string> numbers(int from, int to);

template <typename T>
testing::AssertionResult fails(const Expected<T>& outcome, ClientError::Kind kind, const std::string& words) {
  if (outcome) return testing::AssertionFailure() << "the call has succeeded";
  const std::string sentence = outcome.error().what();
  if (outcome.error().kind() == kind && sentence.find(words) != std::string::npos)
    return testing::AssertionSuccess();
  return testing::AssertionFailure() << "kind " << static_cast<int>(outcome.error().kind()) << ": "
                                     << sentence;
}

}  // namespace bellwether::stage
