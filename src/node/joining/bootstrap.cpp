#include "node/joining/bootstrap.hpp"

#include <utility>
#include <vector>

#include "base/random_name.hpp"
#include "base/wall_clock.hpp"
#include "node/joining/contact.hpp"
#include "node/joining/founding_note.hpp"
#include "storage/write_once.hpp"

namespace bellwether::node {
namespace {

constexpr NodeId first_member{1};

std::vector<replication::Record> first_records(const storage::Identity& identity, const Options& options) {
  const Ballot ballot{1, options.priority, first_member};
  InitCluster init{identity.cluster, identity.token, options.advertise, options.priority};
  auto entry = make_entry(1, ballot, wall_clock_ms(), std::move(init));
  std::vector<replication::Record> records;
  records.emplace_back(replication::PromiseRecord{ballot});
  records.emplace_back(replication::AppendRecord{1, {std::move(entry)}});
  records.emplace_back(replication::DecidedRecord{1});
  return records;
}

}  // namespace

Result<storage::Identity> found_cluster(storage::DataDirectory& directory, const Options& options) {
  storage::Identity identity;
  identity.cluster = options.is_dev ? temporary_cluster_id() : random_name();
  identity.key = random_name();
  identity.token = random_name();
  identity.id = first_member;
  identity.is_closed = options.is_closed();
  auto written = storage::write_once(directory.log_path(), {.is_sparse = options.is_dev},
                                     [&](const replication::StableState& nothing_yet) {
                                       static_cast<void>(nothing_yet);
                                       return first_records(identity, options);
                                     });
  if (!written) return std::unexpected(std::move(written.error()));
  if (!options.is_dev) {
    auto noted = write_founding_note(directory.path(), {identity.cluster, wall_clock_ms()});
    if (!noted) return std::unexpected(std::move(noted.error()));
  }
  auto kept = directory.write_identity(identity);
  if (!kept) return std::unexpected(std::move(kept.error()));
  return identity;
}

}  // namespace bellwether::node
