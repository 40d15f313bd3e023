// service/part_service.hpp: the one way to read parts, that of `messages` included: their decided groups, the search by time, and
// waiting for more. All answers tell what this member has. Whoever needs more than that has it confirmed first (KA11).
// Errors:  an ErrorAnswer for a whole call: `refused` if the grant may not read one of the parts, and `leaving`. All else is the
//          PartFault of one part.
// Cost:    a call looks once at each part that it names. What it does beyond that is bounded, or done by the reader thread.
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tl/expected.hpp>
#include <vector>

#include "protocol/ids.hpp"
#include "protocol/packets.hpp"
#include "protocol/stored_group.hpp"
#include "service/rights.hpp"

namespace bellwether::service {

// The messages [first, next) of a part can be read at this member. Offsets within a gap of LG13 have no message.
struct PartSpan {
  Offset first = 0;
  Offset next = 0;

  friend bool operator==(const PartSpan&, const PartSpan&) = default;
};

enum class PartFault {
  none,
  // The part's log was removed, or this member has not heard of the part yet.
  unknown,
  // The offset lies before PartSpan::first.
  dropped,
  // The disk cannot give an entry back, and other members are asked for it (S6). Read again after a pause: wait() would not wait.
  unreadable,
};

struct PartFrom {
  PartId part{};
  Offset offset = 0;
  // The part's first group may be larger than this.
  std::size_t bytes_max = std::numeric_limits<std::size_t>::max();
};

// The first group of a result comes whatever the two sizes say. Neither is a promise: a result may end earlier.
struct ReadLimits {
  std::size_t bytes_max = 1024 * 1024;
  std::size_t groups_max = 2048;
  // A read waits while other reads hold all the memory (LG14), and returns no groups if its turn has not come by this time.
  std::chrono::steady_clock::time_point wait_until = std::chrono::steady_clock::time_point::max();
  // Waiting reads go on in the order of this time, which is now by default. So a client that was told to ask again keeps its place.
  std::optional<std::chrono::steady_clock::time_point> waits_since = {};
  // The caller still holds the lease of an earlier read. It must not wait for more memory, or all callers might wait for each other.
  // So this read goes ahead of those that wait, or returns no groups.
  bool is_follow_up = false;
  // If this returns true while the read waits, the read is dropped and nobody is told.
  std::function<bool()> is_gone = {};
};

struct PartRead {
  // The fault `unreadable` may come with the groups that stand before the damage.
  PartFault fault = PartFault::none;
  // The part had this span when the answer was made.
  PartSpan span;
  // The next read begins here: behind the part's groups, and behind a gap that follows them.
  Offset next = 0;
};

struct PartsRead {
  // The groups stand in the order in which the cluster stored them. Each part begins with the group that contains its offset, or with
  // the first one behind the gap that the offset lies in. There is at least one if a part without a fault has anything to read.
  std::vector<StoredGroup> groups;
  // The parts stand in the order of the request.
  std::vector<PartRead> parts;
  // This text tells a person why a part is unreadable.
  std::string damage;
  // The groups count in the budget for reads as long as this lives. Keep it until the client has taken what was made of them.
  std::shared_ptr<void> lease = {};
};

struct PartSince {
  PartId part{};
  // The time 0 finds the oldest message that is kept, which is remembered and so costs little.
  std::uint64_t time_ms = 0;
};

struct PartTime {
  PartFault fault = PartFault::none;
  // These are the offset and the entry's time of the first message that is young enough. If there is none, they are the part's next
  // offset and nullopt.
  Offset offset = 0;
  std::optional<std::uint64_t> time_ms;
};

class PartService {
 public:
  using OnRead = std::function<void(tl::expected<PartsRead, ErrorAnswer>)>;
  // The times stand in the order of the request.
  using OnTimes = std::function<void(tl::expected<std::vector<PartTime>, ErrorAnswer>)>;

  virtual ~PartService() = default;

  // Returns nullopt if there is no such part, or if the grant may not use its log.
  std::optional<PartSpan> span(PartId part, const GrantPtr& grant) const;
  // Never waits for messages: a part whose offset is its next one, or beyond that, has no groups and no fault. A part that is named
  // twice is read at one of its places only. `done` is called once, at once or later. The caller may be gone by then,
  // so let `done` hold it by a weak pointer.
  void read(std::vector<PartFrom> parts, const ReadLimits& limits, const GrantPtr& grant, OnRead done);
  // Messages that are dropped do not count. A part may be named once. `done` is called as that of read() is.
  void find_times(std::vector<PartSince> parts, const GrantPtr& grant, OnTimes done);
  // Calls `woken` once, never from within this call: when one of the parts has a next offset beyond the given one or is unknown, when
  // one of their logs gets other parts or settings, after a snapshot, and when this member stops (KA9). Pass PartRead::next. Letting go
  // of what is returned takes it back, at any time. Returns null if the grant may not read the parts.
  [[nodiscard]] std::shared_ptr<void> wait(const std::vector<PartFrom>& parts, const GrantPtr& grant,
                                           std::function<void()> woken);

 protected:
  // Returns nullopt if there is no such part. The name lives until the next step.
  virtual std::optional<std::string_view> log_of(PartId part) const = 0;
  // These functions do what was allowed. Front ends cannot call them, so none forgets a right.
  virtual std::optional<PartSpan> span(PartId part) const = 0;
  virtual void read(std::vector<PartFrom> parts, const ReadLimits& limits, OnRead done) = 0;
  virtual void find_times(std::vector<PartSince> parts, OnTimes done) = 0;
  virtual std::shared_ptr<void> wait(const std::vector<PartFrom>& parts, std::function<void()> woken) = 0;

 private:
  template <typename Parts>
  std::optional<ErrorAnswer> refuse_parts(const GrantPtr& grant, const Parts& parts) const;
};

}  // namespace bellwether::service
