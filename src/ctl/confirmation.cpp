#include "ctl/confirmation.hpp"

#include <unistd.h>

#include <cstdio>
#include <iostream>

namespace bellwether::ctl {

std::string why_unconfirmed(const Options& options, const std::string& word, const std::string& what_it_is) {
  std::string given = options.confirm.value_or("");
  if (!options.confirm) {
    if (::isatty(STDIN_FILENO) != 1)
      return "nothing was changed: without a terminal it has to be confirmed by --confirm " + word;
    std::fprintf(stderr, "Type %s, %s, to do it: ", word.c_str(), what_it_is.c_str());
    std::getline(std::cin, given);
  }
  return given == word ? "" : "nothing was changed: the confirmation word is " + word;
}

bool asks_first(const Options& options) {
  return !options.yes && ::isatty(STDIN_FILENO) == 1 && ::isatty(STDERR_FILENO) == 1;
}

bool is_meant(const Options& options, const std::string& question) {
  if (!asks_first(options)) return true;
  std::fprintf(stderr, "%s [y/N] ", question.c_str());
  std::string answer;
  std::getline(std::cin, answer);
  if (answer == "y" || answer == "Y" || answer == "yes") return true;
  std::fputs("bellwetherctl: nothing was changed\n", stderr);
  return false;
}

}  // namespace bellwether::ctl
