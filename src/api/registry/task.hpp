// api/registry/task.hpp: a call that parses, compares, decodes or writes. A task only decides, one step for each job.
// runner.hpp reads the store for it, runs its steps, and writes its edits.
// Threads: the registry's job. The steps of one task never overlap.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "api/registry/comparer.hpp"
#include "api/registry/edit.hpp"
#include "api/registry/guids.hpp"
#include "api/registry/parsed_schemas.hpp"
#include "api/registry/rejection.hpp"
#include "api/registry/view.hpp"

namespace bellwether::registry {

//   edit    response   what follows
//   empty   present    the response
//   empty   absent     the next step, with the same copy of the store unless `needs_latest` is set
//   filled  present    the write, and the response
//   filled  absent     the write, and the next step with a new copy
//
// After a conflict the response is dropped, and the next step has a new copy.
struct Step {
  Edit edit = {};
  // This text says for the audit line what the edit does.
  std::string audit = {};
  std::optional<std::string> response = {};
  bool needs_latest = false;
  // The runner calls this function, if there is one, after the edit has been written.
  std::function<void()> on_written = {};
};

struct Job {
  const View& view;
  ParsedSchemas& schemas;
  Verdicts& verdicts;
  GuidIndex& guids;
  // The view is stale otherwise.
  bool is_latest;
};

using Task = std::function<Checked<Step>(const Job&)>;

}  // namespace bellwether::registry
