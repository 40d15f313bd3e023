// ctl/schemas/import_mode.hpp: keeps at most one subject in the mode IMPORT, in which its producers cannot register a
// new schema, and gives each subject its former mode back (SR15).
// Threads: one.
#pragma once

#include <optional>
#include <string>

#include "ctl/schemas/registry_contents.hpp"

namespace bellwether::ctl {

// Returns the warning that the mode IMPORT of an earlier run has been removed.
std::string describe_leftover_mode(const std::string& subject);

class ImportMode {
 public:
  ImportMode(const RegistryApi& registry, CopyRemarks& remarks) : registry_(registry), remarks_(remarks) {}

  // Removes the mode IMPORT that an earlier copy has left at this subject, because it was killed or cut off.
  Result<void> remove_leftover(const std::string& subject);
  // Restores the previous subject first.
  Result<void> enter(const std::string& subject);
  // The owner has to call this function at the end, also after an error. A failure adds a problem that names the subject.
  Result<void> leave();

 private:
  struct Entered {
    std::string subject;
    std::string former_mode;
  };

  const RegistryApi& registry_;
  CopyRemarks& remarks_;
  std::optional<Entered> entered_;
};

}  // namespace bellwether::ctl
