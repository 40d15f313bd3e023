#include "api/kafka/share/share_sessions.hpp"

#include <algorithm>

namespace bellwether::kafka {
namespace {

std::vector<NamedPartition> partitions_after(const ShareRequest& request,
                                             std::span<const NamedPartition> before) {
  std::vector<NamedPartition> named;
  named.reserve(request.partitions.size());
  for (const auto& [name, data] : request.partitions) {
    if (request.is_fetch) named.push_back(name);
  }
  if (before.empty() && request.forgotten.empty()) return named;
  std::vector<NamedPartition> all;
  all.reserve(before.size() + named.size());
  std::ranges::set_union(before, named, std::back_inserter(all));
  std::vector<NamedPartition> kept;
  kept.reserve(all.size());
  std::ranges::set_difference(all, request.forgotten, std::back_inserter(kept));
  return kept;
}

}  // namespace

ShareSessions::~ShareSessions() {
  while (!sessions_.empty()) close(sessions_.begin()->first);
}

std::expected<const ShareSession*, Code> ShareSessions::enter(const ShareRequest& request,
                                                              const void* connection) {
  const std::int32_t epoch = request.share_session_epoch;
  const bool opens = epoch == ShareRequest::opening_epoch;
  auto found = sessions_.find(request.member_id);
  const bool exists = found != sessions_.end();
  if (!opens && !exists) return std::unexpected(Code::share_session_not_found);
  if (exists && found->second.client_name != request.client_name)
    return std::unexpected(Code::group_authorization_failed);
  if (epoch == ShareRequest::closing_epoch) return &found->second;
  if (!opens && epoch != found->second.next_epoch) return std::unexpected(Code::invalid_share_session_epoch);

  const auto before = exists ? found->second.partitions : std::span<const NamedPartition>();
  std::vector<NamedPartition> partitions = partitions_after(request, opens ? before.first(0) : before);
  const std::size_t all_partitions =
      environment_.share_session_partitions - before.size() + partitions.size();
  if (partitions.size() > limits::request_elements_max ||
      all_partitions > limits::share_session_partitions_max ||
      (!exists && environment_.share_sessions >= limits::share_sessions_max))
    return std::unexpected(Code::share_session_limit_reached);
  if (!exists) {
    found = sessions_.try_emplace(std::string(request.member_id)).first;
    last_owner_ = last_owner_ % UINT32_MAX + 1;
    found->second.owner = LockOwner{last_owner_};
    found->second.client_name = request.client_name;
    ++environment_.share_sessions;
  }
  environment_.share_session_partitions = all_partitions;
  ShareSession& session = found->second;
  session.partitions = std::move(partitions);
  session.next_epoch = epoch % INT32_MAX + 1;
  if (opens) {
    session.connection = connection;
    session.lifetime = {};
    session.fetches = {};
  }
  return &session;
}

void ShareSessions::abandon_fetches(std::string_view member_id) {
  if (const auto found = sessions_.find(member_id); found != sessions_.end()) found->second.fetches = {};
}

LockOwner ShareSessions::close(std::string_view member_id) {
  const auto closed = sessions_.extract(sessions_.find(member_id));
  --environment_.share_sessions;
  environment_.share_session_partitions -= closed.mapped().partitions.size();
  return closed.mapped().owner;
}

std::vector<std::string> ShareSessions::opened_by(const void* connection) const {
  std::vector<std::string> member_ids;
  for (const auto& [member_id, session] : sessions_) {
    if (session.connection == connection) member_ids.push_back(member_id);
  }
  return member_ids;
}

}  // namespace bellwether::kafka
