#include "api/registry/permissions.hpp"

#include <optional>

#include "api/registry/responses.hpp"

namespace bellwether::registry {
namespace {

using access::Right;

std::optional<ErrorAnswer> refuse_action(const service::GrantPtr& grant, Action action,
                                         std::optional<std::string_view> topic) {
  const auto refuse_right = [&](Right right) {
    return service::refuse(grant,
                           topic ? service::Need(service::OfTopic{right, *topic}) : service::Need(right));
  };
  switch (action) {
    // Messages get copied between topics, so a consumer of one topic may need any schema.
    case Action::read:
      if (grant->has(Right::append) || grant->has(Right::manage)) return std::nullopt;
      return service::refuse(grant, Right::view);
    case Action::add_version:
      return refuse_right(Right::manage) ? refuse_right(Right::append) : std::nullopt;
    // The empty name stands for all topics.
    case Action::manage:
      return service::refuse(grant, service::OfTopic{Right::manage, topic.value_or("")});
    case Action::operate:
      break;
  }
  return service::refuse(grant, Right::operate);
}

}  // namespace

Checked<void> check_permission(const service::GrantPtr& grant, Action action, std::string_view subject) {
  const auto refused = grant ? refuse_action(grant, action, topic_of_subject(subject)) : std::nullopt;
  if (refused) return reject_as(Code::forbidden, *refused);
  return {};
}

bool may_list(const service::GrantPtr& grant, std::string_view subject) {
  const auto topic = topic_of_subject(subject);
  return !topic || service::may_use_log(grant, *topic);
}

}  // namespace bellwether::registry
