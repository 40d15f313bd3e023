// api/kafka/share/share_sessions.hpp: the share sessions of one group, by member id (QU9). A session numbers its
// requests, remembers their partitions, and owns the member's locks.
// Threads: none, no lock.
#pragma once

#include <expected>
#include <map>
#include <string>
#include <vector>

#include "api/kafka/groups/coordinated_group.hpp"
#include "api/kafka/share/share_partition.hpp"
#include "base/lifetime.hpp"

namespace bellwether::kafka {

struct ShareSession {
  LockOwner owner = LockOwner::none;
  // This address identifies the connection that has opened the session.
  const void* connection = nullptr;
  // A token with another name must not end the attempts of records that it may not read.
  std::string client_name;
  std::int32_t next_epoch = 0;
  // The partitions are sorted.
  std::vector<NamedPartition> partitions;
  // This lifetime also ends when the session is replaced.
  Lifetime lifetime;
  // A fetch gets no records once this lifetime has ended.
  Lifetime fetches;
};

class ShareSessions {
 public:
  explicit ShareSessions(GroupEnvironment& environment) : environment_(environment) {}
  ~ShareSessions();
  ShareSessions(const ShareSessions&) = delete;
  ShareSessions& operator=(const ShareSessions&) = delete;

  // Opens or advances the request's session. After an error nothing has changed.
  std::expected<const ShareSession*, Code> enter(const ShareRequest& request, const void* connection);
  // A fetch of the member that is waiting now will get no records.
  void abandon_fetches(std::string_view member_id);
  // The session must exist. The caller releases the locks of the returned owner.
  LockOwner close(std::string_view member_id);
  std::vector<std::string> opened_by(const void* connection) const;
  bool is_empty() const { return sessions_.empty(); }

 private:
  GroupEnvironment& environment_;
  std::map<std::string, ShareSession, std::less<>> sessions_;
  std::uint32_t last_owner_ = 0;
};

}  // namespace bellwether::kafka
