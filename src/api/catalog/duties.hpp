// api/catalog/duties.hpp: finds in the catalogue the checks that this member has to look after, and tells which of them have changed.
// Threads: any, one at a time.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/catalog/catalog.hpp"
#include "api/catalog/members.hpp"
#include "api/catalog/probe.hpp"
#include "transport/reach.hpp"

namespace bellwether::catalog {

// The key of the service in the store, and the id of the check.
using DutyName = std::pair<std::string, std::string>;

struct Duty {
  Place place;
  // This pointer stays the same as long as the check's definition does.
  std::shared_ptr<const Check> check;
  Vantage vantage;
  Finding last;  // as it stands in the store
  // New checks do not all begin at the same moment. A check that clients report never does.
  std::optional<std::chrono::milliseconds> first_after;
};

class Duties {
 public:
  // The I/O thread takes in so many changes in about a millisecond. The next update tells the others.
  static constexpr std::size_t news_max = 1'000;
  // A null duty is gone.
  using News = std::vector<std::pair<DutyName, std::shared_ptr<const Duty>>>;

  explicit Duties(transport::Reach reach) : reach_(reach) {}

  Cost size_of_update(const state::Store& store, const Members& members) const;
  News update(const state::Store& store, const Members& members);

 private:
  struct Known {
    std::shared_ptr<const Duty> duty;
    bool is_still_there = false;
  };

  bool is_up_to_date(const state::Store& store, const Members& members) const;
  void compare(Instance& instance, News& news);

  const transport::Reach reach_;
  std::map<DutyName, Known> known_;
  // The duties were made from these two. The index is 0 while there are news left.
  Revision index_ = 0;
  Members members_;
};

}  // namespace bellwether::catalog
