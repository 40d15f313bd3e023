#include "service/part_service.hpp"

#include <utility>

namespace bellwether::service {

// The parts of one log usually follow one another, and then the log is judged once.
template <typename Parts>
std::optional<ErrorAnswer> PartService::refuse_parts(const GrantPtr& grant, const Parts& parts) const {
  if (!grant) return std::nullopt;
  std::optional<std::string_view> allowed;
  for (const auto& named : parts) {
    const auto log = log_of(named.part);
    if (!log || log == allowed) continue;
    if (auto refusal = refuse(grant, OfLog{access::Right::read, *log})) return refusal;
    allowed = log;
  }
  return std::nullopt;
}

std::optional<PartSpan> PartService::span(PartId part, const GrantPtr& grant) const {
  if (grant) {
    const auto log = log_of(part);
    if (!log || !may_use_log(grant, *log)) return std::nullopt;
  }
  return span(part);
}

void PartService::read(std::vector<PartFrom> parts, const ReadLimits& limits, const GrantPtr& grant,
                       OnRead done) {
  if (auto refusal = refuse_parts(grant, parts)) return done(tl::unexpected(*std::move(refusal)));
  read(std::move(parts), limits, std::move(done));
}

void PartService::find_times(std::vector<PartSince> parts, const GrantPtr& grant, OnTimes done) {
  if (auto refusal = refuse_parts(grant, parts)) return done(tl::unexpected(*std::move(refusal)));
  find_times(std::move(parts), std::move(done));
}

std::shared_ptr<void> PartService::wait(const std::vector<PartFrom>& parts, const GrantPtr& grant,
                                        std::function<void()> woken) {
  return refuse_parts(grant, parts) ? nullptr : wait(parts, std::move(woken));
}

}  // namespace bellwether::service
