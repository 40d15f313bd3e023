// ctl/access/seen_names.hpp: collects the names that have logged in at the members within the last hour.
// Threads: one.
#pragma once

#include <map>
#include <set>
#include <string>

#include "ctl/options.hpp"

namespace bellwether::ctl {

struct SeenNames {
  // The values are the e-mail addresses of logins, or empty.
  std::map<std::string, std::string> emails;
  std::set<std::string> providers;
  // This is false if a member has not listed its providers.
  bool has_all_providers = true;

  void add_from(const Options& options, const std::string& member);
  // Returns the first names, each with its address.
  std::string in_words() const;
};

}  // namespace bellwether::ctl
