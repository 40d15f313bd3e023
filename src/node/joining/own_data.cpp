#include "node/joining/own_data.hpp"

#include <algorithm>
#include <filesystem>
#include <utility>
#include <variant>

#include "base/random_name.hpp"
#include "node/joining/bootstrap.hpp"
#include "node/joining/rejoining.hpp"
#include "node/report/log.hpp"
#include "replication/reset.hpp"
#include "storage/archive/manifest.hpp"
#include "storage/files/folder.hpp"
#include "storage/page_cache.hpp"
#include "storage/recovery/forced_reset.hpp"
#include "storage/recovery/inspection.hpp"

namespace bellwether::node {
namespace {

using Stop = std::unexpected<Obstacle>;

std::string in_mib(std::uint64_t bytes) { return std::to_string(bytes / (1024 * 1024)) + " MiB"; }

std::string why_no_log(const Error& error) {
  if (!storage::is_no_room(error.code)) return error.what;
  return "there is no disk space for the log: " + error.what + "; a first start needs " +
         in_mib(storage::LogOptions{}.segment_bytes) + " on that disk, and as much again soon after";
}

// The exit status tells whether the disk has failed, since a service manager must not start the node again then.
Stop stop(const Error& error) {
  return Stop(Obstacle{
      error.what, storage::is_disk_failure(error.code) ? exit_status::disk_failed : exit_status::failed});
}

}  // namespace

OwnData::OwnData(const Options& options, storage::LogStore::Events events, OnProgress on_progress)
    : options_(options),
      events_(std::move(events)),
      on_progress_(std::move(on_progress)),
      token_(random_name()) {}

OwnData::Done OwnData::open() {
  return open_directory().and_then([this] { return open_log_of_member(); });
}

start_table::Directory OwnData::condition() const {
  using enum start_table::Directory;
  if (damage_) return damaged;
  if (rejoin_) return rejoining;
  if (!identity_) return empty;
  if (!is_member()) return identity_->membership == storage::Membership::left ? left : removed;
  // A change of the members takes effect before it is committed (G1).
  const state::Tables tail = replication::tail_state_of(log_->state);
  if (tail.members().all().size() != 1 || !tail.members().has(identity_->id)) return with_fellows;
  const bool has_commands = !log_->state.decided_state().store().is_unused() ||
                            std::ranges::any_of(log_->state.undecided(), [](const EntryPtr& entry) {
                              return std::holds_alternative<Commands>(entry->content);
                            });
  return tail.is_unused() && !has_commands ? lone_unused : lone_used;
}

std::optional<std::vector<std::string>> OwnData::other_members() const {
  if (!is_member()) return std::nullopt;
  std::vector<std::string> addresses;
  for (const auto& [id, member] : log_->state.decided_state().members().all()) {
    if (id != identity_->id) addresses.push_back(member.address);
  }
  return addresses;
}

OwnData::Done OwnData::prepare() {
  if (damage_) {
    auto begun = begin_rejoin(*directory_, identity_, token_);
    if (!begun) return stop(begun.error());
    log::warn(damage_->what + ". --rejoin: this node joins as a new member in place of " +
              (begun->old == nobody ? "the one that had its address" : name_of(begun->old)));
    rejoin_ = *std::move(begun);
    identity_.reset();
  }
  note_whether_closed();
  return {};
}

void OwnData::close() {
  if (log_) log_->store->close();
}

// ---- what is there

OwnData::Done OwnData::open_directory() {
  auto directory = storage::DataDirectory::open(options_.data_directory);
  if (!directory) return stop(directory.error());
  directory_.emplace(*std::move(directory));
  const auto begun = directory_->read_rejoin();
  auto identity = directory_->read_identity();
  if (identity && *identity) {
    if (auto may_start = check_secret(**identity); !may_start) return may_start;
  }
  if (begun && *begun) {
    return resume_rejoin(**begun, std::move(identity).value_or(std::optional<storage::Identity>()));
  }
  if (!identity) return note_damage(identity.error());
  identity_ = *std::move(identity);
  if (!begun) return note_damage(begun.error());
  if (identity_) return {};
  const auto unused = check_log_of_nobody(*directory_);
  return unused ? Done() : note_damage(unused.error());
}

// Without the secret this node would show all messages and keys of a closed cluster to every stranger.
OwnData::Done OwnData::check_secret(const storage::Identity& identity) const {
  if (!identity.is_closed || options_.keyring) return {};
  return Stop(Obstacle{directory_->path().string() +
                           " has the data of a secured cluster, and --secret is missing: without it, whoever "
                           "reaches this node could read all messages and keys. Start it with --secret FILE, "
                           "the same file as on the other members (a line secret = FILE of a configuration). "
                           "To open the cluster to everybody, start it once with --secret FILE --allow-open",
                       exit_status::usage});
}

// A rejoin writes the new identity just before it removes the note of the rejoin. If an identity with the rejoin's token is
// there, only that removal is missing.
OwnData::Done OwnData::resume_rejoin(const storage::Rejoin& begun,
                                     std::optional<storage::Identity> identity) {
  if (!identity || identity->token != begun.token) {
    rejoin_ = begun;
    return {};
  }
  if (const auto ended = directory_->end_rejoin(); !ended) return stop(ended.error());
  identity_ = std::move(identity);
  return {};
}

OwnData::Done OwnData::open_log_of_member() {
  if (damage_ || !is_member()) return {};
  if (options_.rejoin) {
    const auto whole = check_whole_log(*directory_, on_progress_);
    if (!whole && is_damage(whole.error())) return note_damage(whole.error());
  }
  const auto opened = open_log();
  if (!opened) return note_damage(opened.error());
  if (options_.rejoin) log::info("every record of the log is intact: --rejoin changes nothing");
  return {};
}

OwnData::Done OwnData::note_damage(const Error& error) {
  if (!is_damage(error)) return stop(error);
  damage_ = error;
  return {};
}

// A full disk must not keep the node from starting, so an error is only reported.
void OwnData::note_whether_closed() {
  if (!identity_ || identity_->is_closed == options_.is_closed()) return;
  identity_->is_closed = options_.is_closed();
  const auto written = directory_->write_identity(*identity_);
  if (written) return;
  log::warn(std::string("this directory could not note that its cluster is ") +
            (identity_->is_closed ? "secured, so a start without --secret would not be refused: "
                                  : "open now, so a start without --secret will be refused: ") +
            written.error().what);
}

Result<void> OwnData::open_log() {
  storage::LogOptions log_options;
  log_options.backlog_cache_bytes = storage::usual_backlog_cache_bytes();
  log_options.reuses_segments = true;
  log_options.may_create = !identity_;
  log_options.is_sparse = options_.is_dev;
  log_options.retention = options_.retention;
  if (identity_) {
    log_options.self = identity_->id;
    log_options.has_others = std::ranges::any_of(
        identity_->contacts, [this](const auto& contact) { return contact.first != identity_->id; });
  }
  auto opened = storage::LogStore::open(directory_->log_path(), log_options, events_, on_progress_);
  if (!opened && opened.error().code == std::errc::no_such_file_or_directory && identity_) {
    return failure(opened.error().code, name_of(identity_->id) +
                                            " has lost its log: " + directory_->log_path().string() +
                                            " is missing, and with it what this node has promised");
  }
  if (!opened) return failure(opened.error().code, why_no_log(opened.error()));
  if (opened->state.is_removed()) {
    note_removal(opened->state);
    opened->store->close();
    return {};
  }
  if (const auto reset = identity_ ? storage::unfinished_reset(opened->state, *identity_) : std::nullopt) {
    opened->store->close();
    return failure(std::errc::operation_canceled,
                   "a recovery of " + directory_->path().string() +
                       " was cut short: its log goes on as that of cluster " + reset->cluster +
                       ", and identity.json is that of " + reset->former +
                       " still. Run bellwetherctl recover again, which finishes it; there is no way back");
  }
  say_what_was_found(*opened);
  log_.emplace(*std::move(opened));
  return {};
}

// Tells a node that left from one that was removed: a node that had asked to leave may come back by itself.
void OwnData::note_removal(const replication::StableState& log) {
  const bool was_leaving = identity_->membership == storage::Membership::leaving;
  identity_->membership = was_leaving ? storage::Membership::left : storage::Membership::removed;
  if (!was_leaving) return;
  identity_->contacts.clear();
  for (const auto& [id, member] : log.decided_state().members().all()) {
    if (id != identity_->id) identity_->contacts.emplace_back(id, member.address);
  }
}

void OwnData::say_what_was_found(const storage::LogStore::Opened& opened) const {
  const auto kept = storage::count_kept_messages(opened.state.decided_state().logs(), opened.store->archive(),
                                                 opened.state.base());
  std::string text = "found " + std::to_string(opened.state.last() - opened.report.base) + " entries in " +
                     directory_->log_path().string() + " (" + std::to_string(opened.report.bytes) +
                     " bytes); known to be committed: " + storage::summarize(kept);
  if (opened.report.checkpoint > 0) {
    text += "; read from the checkpoint of entry " + std::to_string(opened.report.checkpoint) + " on";
  }
  if (opened.report.torn_bytes > 0) {
    text += "; " + std::to_string(opened.report.torn_bytes) +
            " bytes of an unfinished write were cut off at the end";
  }
  // A new cluster has one entry, which this node has just written.
  if (opened.state.last() > 1 || opened.report.torn_bytes > 0) log::info(text);
  for (const std::string& note : opened.report.notes) log::warn(note);
}

// ---- becoming a member

// The former identity stays in use until this node has a new one. What a rejoin replaces stays in its place until then, too.
OwnData::Done OwnData::make_way_for_join() {
  if (rejoin_ || !std::filesystem::exists(directory_->log_path())) return {};
  std::string suffix = "unfinished";
  if (identity_) {
    const bool has_left = identity_->membership == storage::Membership::left;
    suffix = (has_left ? "left-" : "removed-") + std::to_string(number(identity_->id));
  }
  const auto kept = directory_->set_aside(suffix, identity_);
  if (!kept) return stop(kept.error());
  log::info("what was in the directory is kept in " + kept->string() + "; this node joins as a new member");
  return {};
}

OwnData::Done OwnData::become(const Joined& joined) {
  if (rejoin_) {
    const auto kept = directory_->set_contents_aside(*rejoin_);
    if (!kept) return stop(kept.error());
    log::info("what was in the directory is kept in " + kept->string() + "; this node is a new member");
  }
  identity_.reset();
  storage::Identity identity;
  identity.cluster = joined.cluster;
  identity.key = joined.key;
  identity.epoch = joined.epoch;
  identity.token = token();
  identity.id = joined.id;
  identity.is_closed = options_.is_closed();
  for (const auto& member : joined.members) identity.contacts.emplace_back(member.id, member.address);
  // The log comes first: a directory with an identity and no log counts as damaged.
  const auto opened = open_log();
  if (!opened) return stop(opened.error());
  const auto written = directory_->write_identity(identity);
  if (!written) return stop({written.error().code, why_no_log(written.error())});
  identity_ = std::move(identity);
  if (!rejoin_) return {};
  // The rejoin is over before this node does anything under its new id.
  const auto ended = directory_->end_rejoin();
  return ended ? Done() : stop(ended.error());
}

OwnData::Done OwnData::found_cluster() {
  auto identity = node::found_cluster(*directory_, options_);
  if (!identity) return stop({identity.error().code, why_no_log(identity.error())});
  identity_ = *std::move(identity);
  log::info(std::string(options_.is_dev ? "--dev" : "no member could be reached") +
            ": this node starts the new cluster " + identity_->cluster);
  const auto opened = open_log();
  return opened ? Done() : stop(opened.error());
}

// A rejoin needs a new token. With that of a join in this process, the next start would take the rejoin for finished.
OwnData::Done OwnData::begin_joining_anew() {
  const auto begun = begin_rejoin(*directory_, identity_, random_name());
  return begun ? Done() : stop(begun.error());
}

// The old contents stay in their place until the successor has taken this node as a new member.
OwnData::Done OwnData::begin_joining(const Successor& successor) {
  const auto begun = begin_rejoin_into(*directory_, *identity_, successor, random_name());
  return begun ? Done() : stop(begun.error());
}

}  // namespace bellwether::node
