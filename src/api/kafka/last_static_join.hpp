// api/kafka/last_static_join.hpp: the id under which a connection's static member has last joined (KA7). A member whose
// session has timed out joins under a new id, and librdkafka then still sends the commits that it queued under the old one.
// FENCED_INSTANCE_ID would end that consumer although it has no twin, and only the connection tells the two cases apart.
// Threads: the I/O thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "api/kafka/error_codes.hpp"
#include "api/kafka/limits.hpp"

namespace bellwether::kafka {

class LastStaticJoin {
 public:
  struct Sender {
    std::string_view group_id;
    std::optional<std::string_view> group_instance_id;
    std::string_view member_id;
  };

  // A join without an id abandons the former id even if it fails, and the group may have replaced that id by then.
  void on_response(const Sender& sender, Code code, std::string_view issued_id) {
    if (!sender.group_instance_id || sender.group_instance_id->size() > limits::identifier_bytes_max) return;
    if (code != Code::none && !sender.member_id.empty()) return;
    group_id_ = sender.group_id;
    group_instance_id_ = *sender.group_instance_id;
    member_id_ = code == Code::none ? issued_id : "";
  }

  // Returns the error for a request that the group has refused with `code`. Clients keep their current id after
  // ILLEGAL_GENERATION, whereas UNKNOWN_MEMBER_ID would make them abandon that one, too.
  Code error_for(const Sender& sender, Code code) const {
    const bool is_abandoned = sender.group_id == group_id_ &&
                              sender.group_instance_id == group_instance_id_ &&
                              sender.member_id != member_id_;
    return code == Code::fenced_instance_id && is_abandoned ? Code::illegal_generation : code;
  }

 private:
  std::string group_id_;
  std::string group_instance_id_;
  std::string member_id_;
};

}  // namespace bellwether::kafka
