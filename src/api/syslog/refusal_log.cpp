#include "api/syslog/refusal_log.hpp"

#include "api/syslog/limits.hpp"

namespace bellwether::syslog {

void RefusalLog::say(const std::string& sender, const std::string& what, Time now,
                     std::optional<ErrorCode> loss) {
  const auto is_old = [&](const auto& entry) { return now - entry.second >= limits::named_again_after; };
  const auto known = said_.find({sender, loss});
  if (known != said_.end() && !is_old(*known)) return;
  if (known == said_.end() && said_.size() >= limits::senders_named_max) {
    std::erase_if(said_, is_old);
    if (said_.size() >= limits::senders_named_max)
      return;  // The log has named enough of them in this minute.
  }
  said_[{sender, loss}] = now;
  service_.warn("syslog from " + sender + ": " + what);
}

}  // namespace bellwether::syslog
