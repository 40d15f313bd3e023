#include "service/audit.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/printable.hpp"

namespace bellwether::service {
namespace {

constexpr std::size_t audited_partitions_max = 32;

template <typename Item, typename Describe>
std::string list_partitions(const std::vector<Item>& items, const Describe& describe_item) {
  std::string text;
  const std::size_t shown = std::min(items.size(), audited_partitions_max);
  for (std::size_t at = 0; at < shown; ++at)
    text.append(at == 0 ? ": " : ", ").append(describe_item(items[at]));
  return shown == items.size() ? text : text + " and " + std::to_string(items.size() - shown) + " more";
}

std::string partition_name(PartitionId id, const state::Topics& topics) {
  const state::Partition* partition = topics.find(id);
  if (partition == nullptr) return "a deleted partition";
  return topics.find(partition->topic_id)->name + "/" + std::to_string(partition->number);
}

std::string settings_in(const ChangeTopicRequest& change) {
  std::string text;
  if (change.parts) text += " partitions=" + std::to_string(*change.parts);
  if (change.retain_ms)
    text += " retention.ms=" + (*change.retain_ms == 0 ? "-1" : std::to_string(*change.retain_ms));
  for (std::string_view rest = change.config_edits; !rest.empty();) {
    const std::string_view edit = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(edit.size() + 1, rest.size()));
    text += " " + printable(edit) + (edit.find('=') == std::string_view::npos ? "=default" : "");
  }
  return text.empty() ? text : ":" + text;
}

std::string describe_change(const ChangeTopicRequest& change) {
  using enum ChangeTopicRequest::Action;
  if (change.action == make) return "created the topic " + change.log + settings_in(change);
  if (change.action == set) return "changed the topic " + change.log + settings_in(change);
  if (change.action == remove) return "deleted the topic " + change.log;
  if (change.action != trim || is_purge(change)) return {};
  std::vector<std::size_t> trimmed;
  for (std::size_t at = 0; at < change.firsts.size(); ++at) {
    if (change.firsts[at] > 0) trimmed.push_back(at);
  }
  return "trimmed the topic " + change.log + list_partitions(trimmed, [&](std::size_t at) {
           return "partition " + std::to_string(at) + " before " + std::to_string(change.firsts[at]);
         });
}

std::string if_possibly_done(const std::string& what, const ErrorAnswer& error) {
  return error.code == ErrorCode::unknown && !what.empty() ? "may have " + what : std::string();
}

}  // namespace

std::string audit_line(const access::Grant* grant, std::string_view address, std::string_view protocol,
                       std::string_view what) {
  std::string line = "audit: " + (grant == nullptr ? "a client without a token" : grant->name());
  return line.append(" at ").append(address).append(" (").append(protocol).append(") ").append(what);
}

std::string audit_of(const ChangeTopicRequest& change, const Reply<Done>& response) {
  return response ? describe_change(change) : if_possibly_done(describe_change(change), response.error());
}

std::string audit_of(std::string what, const std::expected<Outcome, ErrorAnswer>& outcome) {
  if (!outcome) return if_possibly_done(what, outcome.error());
  return outcome->verdict == Outcome::Verdict::done ? std::move(what) : std::string();
}

bool rewinds(const command::CommitOffsets& commit, const state::ConsumerGroup* before) {
  return before != nullptr && std::ranges::any_of(commit.places, [before](const auto& committed) {
           const state::CommittedOffset* old = before->find(committed.partition);
           return old != nullptr && committed.offset < old->next;
         });
}

std::string describe(const command::CommitOffsets& commit, const state::ConsumerGroup* before,
                     const state::Topics& topics) {
  const auto describe_offset = [&](const command::CommittedOffset& committed) {
    const state::CommittedOffset* old = before == nullptr ? nullptr : before->find(committed.partition);
    return partition_name(committed.partition, topics) +
           (old == nullptr ? "" : " from " + std::to_string(old->next)) + " to " +
           std::to_string(committed.offset);
  };
  return "set offsets of the group " + printable(commit.reader) +
         list_partitions(commit.places, describe_offset);
}

std::string describe(const command::DeleteOffsets& removal, const state::Topics& topics) {
  if (removal.partitions.empty()) return {};
  return "deleted offsets of the group " + printable(removal.group) +
         list_partitions(removal.partitions, [&](PartitionId id) { return partition_name(id, topics); });
}

std::string describe(const command::DeleteGroup& removal) {
  return "deleted the group " + printable(removal.group);
}

std::string describe(const command::ConfigureGroup& change) {
  std::string edits(change.edits.substr(0, change.edits.rfind('\n')));
  std::ranges::replace(edits, '\n', ' ');
  return "changed the group " + printable(change.group) + ": " + printable(edits);
}

}  // namespace bellwether::service
