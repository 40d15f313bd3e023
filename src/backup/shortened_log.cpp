#include "backup/shortened_log.hpp"

#include <span>
#include <utility>
#include <variant>
#include <vector>

#include "protocol/command.hpp"
#include "protocol/login_revocation.hpp"

namespace bellwether::backup {

EntryPtr within(const LogLimit& limit, PartitionId partition, Index index, const EntryPtr& entry,
                Offset next) {
  if (limit.last_entry && index > *limit.last_entry) return nullptr;
  if (limit.time_ms && entry->time_ms >= *limit.time_ms) return nullptr;
  const auto* batch = std::get_if<Batch>(&entry->content);
  if (!limit.offset || batch == nullptr) return entry;
  Batch kept;
  for (const Group& group : batch->groups) {
    if (group.part == partition) {
      next = (partition == messages_part ? next : group.offset) + group.count;
      if (next > *limit.offset) break;
    }
    kept.groups.push_back(group);
  }
  if (kept.groups.size() == batch->groups.size()) return entry;
  // The markers of a transaction stay or go together (TX1).
  const Group& cut = batch->groups[kept.groups.size()];
  while (cut.is_marker && !kept.groups.empty() && kept.groups.back().is_marker &&
         kept.groups.back().number.producer == cut.number.producer)
    kept.groups.pop_back();
  for (const txn::PlacedOperation& placed : batch->operations) {
    if (placed.position <= kept.groups.size()) kept.operations.push_back(placed);
  }
  if (kept.groups.empty() && kept.operations.empty()) return nullptr;
  std::size_t bytes = 0;
  for (const Group& group : kept.groups) bytes += group.bytes;
  std::vector<Bytes> messages;
  if (bytes > 0) messages.push_back(messages_of(*entry).slice(0, bytes));
  return make_entry(index, entry->ballot, entry->time_ms, std::move(kept), std::move(messages));
}

void LaterRevocations::collect(const Entry& entry) {
  const auto* commands = std::get_if<Commands>(&entry.content);
  if (commands == nullptr) return;
  const Bytes all = commands_of(entry);
  std::size_t at = 0;
  for (const CommandGroup& group : commands->groups) {
    const auto read = command::read(all.span().subspan(at, group.bytes), group.count);
    at += group.bytes;
    if (!read) continue;
    for (const command::Command& each : *read) {
      const auto* revocation = std::get_if<command::Revoke>(&each);
      if (revocation != nullptr && !command::is_of_login(*revocation)) add(*revocation);
    }
  }
}

void LaterRevocations::collect(const state::Revoked& later, const state::Revoked& restored) {
  const auto names = later.names();
  for (const std::string_view bearer : *names) {
    if (restored.has(bearer) || names_.contains(bearer)) continue;
    const std::size_t blank = bearer.find(' ');
    add({.name = bearer.substr(blank + 1), .secrets = {bearer.substr(0, blank)}});
  }
  of_later_states_.insert(names->begin(), names->end());
}

std::vector<std::string> LaterRevocations::missing_from(const state::Revoked& restored) const {
  state::Revoked::Names missing;
  for (const std::string& bearer : of_later_states_) {
    if (!restored.has(bearer)) missing.insert(bearer.substr(bearer.find(' ') + 1));
  }
  return {missing.begin(), missing.end()};
}

void LaterRevocations::add(const command::Revoke& revocation) {
  for (const std::string_view secret : revocation.secrets)
    names_.insert(std::string(secret) + " " + std::string(revocation.name));
  command::write(commands_, revocation);
  count_ += 1;
}

EntryPtr LaterRevocations::as_entry(Index index, Ballot ballot, std::uint64_t time_ms) const {
  CommandGroup group;
  group.count = count_;
  group.bytes = static_cast<std::uint32_t>(commands_.size());
  return make_entry(index, ballot, time_ms, Commands{{group}}, {Bytes::copy_of(commands_)});
}

}  // namespace bellwether::backup
