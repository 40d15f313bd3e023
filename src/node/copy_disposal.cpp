#include "node/copy_disposal.hpp"

#include <utility>

#include "node/joining/kept_copies.hpp"
#include "node/report/log.hpp"

namespace bellwether::node {

CopyDisposal::CopyDisposal(Engine& engine, std::filesystem::path directory, storage::Identity member)
    : engine_(engine),
      directory_(std::move(directory)),
      member_(std::move(member)),
      has_copies_(!copies_of(directory_).folders.empty()) {}

// This member's own join is later in the log than the leave of any former one.
void CopyDisposal::on_step(const MemberStates& states) {
  if (!has_copies_ || has_caught_up_ || states.own_state() != service::SyncState::in_sync) return;
  has_caught_up_ = engine_.replica().decided_state().members().has(member_.id) && engine_.may_read_disk();
  if (has_caught_up_) dispose();
}

// The cluster may have deleted what only a copy had, or the operator the copy, so each request leads to another attempt.
PurgeAnswer CopyDisposal::purge(PurgeAnswer own) {
  if (!has_copies_ || !own.is_done) return own;
  if (has_caught_up_ && !is_working_) dispose();
  own.is_done = false;
  own.problem = has_caught_up_ ? problem_ : "it keeps its former data until it has caught up";
  return own;
}

void CopyDisposal::dispose() {
  is_working_ = true;
  engine_.follow_archive();
  auto work = [directory = directory_, member = member_,
               lacking = lacking_messages(engine_.replica().decided_state(), engine_.first_offsets())] {
    return delete_redundant_copies(directory, member, lacking);
  };
  engine_.workers().put_aside(std::move(work), [this](const Disposed& disposed) {
    is_working_ = false;
    problem_ = disposed.problem;
    has_copies_ = !problem_.empty();
    for (const std::filesystem::path& folder : disposed.deleted)
      log::info("this node has caught up, and has deleted its former data in " + folder.string());
    if (!disposed.foreign.empty() && logged_.empty()) log::info(disposed.foreign);
    if (has_copies_ && std::exchange(logged_, problem_) != problem_) log::warn(problem_);
  });
}

}  // namespace bellwether::node
