// Adds to a backup what the cluster has decided since its last run, from the member that fits best.
#include <algorithm>
#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "backup/reader.hpp"
#include "backup/writer.hpp"
#include "base/join.hpp"
#include "base/wall_clock.hpp"
#include "client/backup_stream.hpp"
#include "client/request.hpp"
#include "ctl/backup/backup_view.hpp"
#include "ctl/cluster/reachable_members.hpp"
#include "ctl/commands.hpp"
#include "ctl/complete.hpp"
#include "ctl/progress_line.hpp"

namespace bellwether::ctl {
namespace {

constexpr std::chrono::milliseconds asks_again_after{200};
// The member's snapshot is not after the archive files that an interrupted run has left (RT20).
constexpr std::errc gap_too_long = std::errc::invalid_seek;

using Statuses = std::map<std::string, StatusAnswer>;  // by address

// First those that have what the backup lacks, then followers, which have less to do than the leader.
std::vector<std::string> in_order(const std::vector<std::string>& named, const Statuses& found,
                                  const backup::Writer& writer) {
  std::vector<std::string> addresses = named;
  for (const auto& [address, status] : found) {
    if (std::ranges::find(addresses, address) == addresses.end()) addresses.push_back(address);
  }
  const auto rank = [&](const std::string& address) {
    const auto status = found.find(address);
    if (status == found.end()) return std::tuple(true, Offset{0}, false);
    const Offset wanted = writer.is_new() ? 0 : writer.contents().next_offset;
    const Offset missing = status->second.first_offset - std::min(status->second.first_offset, wanted);
    return std::tuple(false, missing, status->second.role == MemberRole::leader);
  };
  std::ranges::stable_sort(addresses, {}, rank);
  return addresses;
}

std::vector<std::string> members_to_ask(const Options& options, const backup::Writer& writer) {
  return in_order(options.members, find_members(options).statuses, writer);
}

// What the folder does not take, no other member helps with.
Result<void> as_final(const Result<void>& written) {
  return written ? written : failure(std::errc::operation_not_permitted, written.error().what);
}

class Run {
 public:
  Run(const Options& options, backup::Writer& writer)
      : options_(options), writer_(writer), bytes_before_(stored_bytes()) {}

  // Asks one member after the other until the backup is complete, or nothing has gone on for a while.
  Result<void> from_any() {
    auto last_progress = std::chrono::steady_clock::now();
    for (;;) {
      const Index before = writer_.contents().position();
      auto done = from_each();
      const bool may_pass = !done && done.error().code == std::errc::resource_unavailable_try_again;
      if (!may_pass) return done;
      const auto now = std::chrono::steady_clock::now();
      if (writer_.contents().position() != before) last_progress = now;
      if (now - last_progress > options_.timeout) return done;
      asio::io_context io(1);
      asio::steady_timer(io, asks_again_after).wait();
    }
  }

  std::uint64_t fetched_bytes() const { return std::max(stored_bytes(), bytes_before_) - bytes_before_; }

 private:
  std::uint64_t stored_bytes() const { return backup::stored_bytes(options_.backup, writer_.contents()); }

  Result<void> from_each() {
    std::string why;
    bool is_dropped = true;
    for (const std::string& address : members_to_ask(options_, writer_)) {
      auto done = from(address);
      while (!done && done.error().code == gap_too_long)
        done = as_final(writer_.shorten_gap()).and_then([&] { return from(address); });
      if (done || done.error().code == std::errc::operation_not_permitted) return done;
      add_to_list(why, done.error().what, "; ");
      is_dropped = is_dropped && done.error().code == std::errc::result_out_of_range;
    }
    if (is_dropped) {
      return failure(std::errc::result_out_of_range,
                     "no member still has the messages that follow those in " + options_.backup +
                         ". That backup stays valid: begin another backup in a new folder");
    }
    return failure(std::errc::resource_unavailable_try_again, why);
  }

  Result<void> from(const std::string& address) {
    client::BackupStream::Events events;
    events.on_member = [&](const StatusAnswer& status) { return check_cluster(address, status); };
    events.on_base = [&](const SnapshotName& name, const Bytes& state) {
      return as_final(writer_.add_base(name, state));
    };
    events.on_archived = [&](const Bytes& chunk, Index upto) { return add_archived(chunk, upto); };
    events.on_entries = [&](const EntryRange& range, Index upto) {
      return check_no_gap().and_then([&] { return add(range, upto); });
    };
    const backup::Contents& has = writer_.contents();
    const Ballot ballot = has.has_open_gap() ? has.archives.back().ballot : has.last_ballot;
    client::BackupStream stream({.after = has.position(), .ballot = ballot, .level = state::newest_level},
                                std::move(events));
    begun_at_ = has.last;
    const std::uint64_t now = wall_clock_ms();
    asio::io_context io(1);
    auto done = complete(io, stream.run(address, options_.timeout));
    if (done) done = check_no_gap();
    return done ? as_final(writer_.commit(now)) : done;
  }

  Result<void> check_no_gap() const {
    if (!writer_.contents().has_open_gap()) return {};
    return failure(gap_too_long, "the member has sent no snapshot");
  }

  Result<void> check_cluster(const std::string& address, const StatusAnswer& status) {
    const std::string& ours = writer_.contents().cluster;
    if (writer_.is_new()) writer_.begin(status.cluster);
    if (ours == status.cluster) {
      writer_.set_closed(!status.secrets.empty());
      return {};
    }
    const bool is_successor = std::ranges::find(status.former, ours) != status.former.end();
    return failure(std::errc::operation_not_permitted,
                   options_.backup + " is a backup of cluster " + ours + ", and " + address +
                       " belongs to cluster " + status.cluster +
                       (is_successor ? ", which was recovered or restored from that one" : "") +
                       ": name another folder for this cluster");
  }

  Result<Index> add_archived(const Bytes& chunk, Index upto) {
    const auto added = writer_.add_archived(chunk);
    if (!added && (added.error().code == std::errc::result_out_of_range ||
                   added.error().code == std::errc::protocol_error))
      return std::unexpected(added.error());
    show_progress(upto);
    return as_final(added).transform([this] { return writer_.contents().position(); });
  }

  Result<void> add(const EntryRange& range, Index upto) {
    return as_final(writer_.add(range.items)).transform([&] { show_progress(upto); });
  }

  void show_progress(Index upto) {
    const Index done = writer_.contents().position() - begun_at_;
    line_.show(static_cast<double>(done) / static_cast<double>(upto - begun_at_),
               size_in_words(fetched_bytes()));
  }

  const Options& options_;
  backup::Writer& writer_;
  const std::uint64_t bytes_before_;
  Index begun_at_ = 0;
  ProgressLine line_{"fetching what is new"};
};

// Counting the messages takes a read of the whole backup, which must not slow down an incremental run much.
Result<std::string> list_topics_if_small(const std::string& path, const backup::Contents& contents) {
  constexpr std::uint64_t listed_bytes_max = 512 * limits::mib;
  if (contents.version == 1) return "";
  if (backup::stored_bytes(path, contents) > listed_bytes_max)
    return "bellwetherctl check lists its topics\n";
  return backup::Reader::open(path).and_then(
      [&](backup::Reader reader) { return check_and_list_topics(reader, path); });
}

}  // namespace

int run_backup(const Options& options) {
  if (options.verify) return run_verify_bucket(options);
  auto writer = backup::Writer::open(options.backup);
  if (!writer) return not_done(writer.error().what);
  Result<void> done;
  std::uint64_t fetched = 0;
  {
    Run run(options, *writer);
    done = run.from_any();
    fetched = run.fetched_bytes();
  }
  if (!done) return not_done(done.error().what);
  const backup::Contents& contents = writer->contents();
  if (options.json) return print(backup_json(options.backup, contents, fetched));
  const auto topics = list_topics_if_small(options.backup, contents);
  if (!topics) warn(topics.error().what);
  return print(show_backup(options.backup, options.backup, contents, wall_clock_ms()) + topics.value_or("") +
               size_in_words(fetched) + " were new\n");
}

}  // namespace bellwether::ctl
