#include "world/network.hpp"

#include <algorithm>

namespace bellwether::simulation {

void Network::heal(NodeId a, NodeId b) {
  cuts_.erase({a, b});
  cuts_.erase({b, a});
}

Ticks Network::way(NodeId from, NodeId to) {
  Ticks time = distance;
  for (const auto& [id, more] : remoteness) time += id == from || id == to ? more : 0;
  longest_way = std::max(longest_way, time);
  return time;
}

// TCP sends a lost packet again after 200 ms, and the second copy may be lost as well.
Ticks Network::retransmission() {
  if (faults.retransmissions == 0 || !strikes(Fault::retransmission, faults.retransmissions)) return 0;
  return rounds(random_.chance(faults.retransmissions) ? 4 : 2);
}

std::vector<Ticks> Network::send(NodeId from, NodeId to, Ticks now) {
  if (is_cut(from, to) || loses()) return {};
  std::vector<Ticks> arrivals;
  if (strikes(Fault::reordering, faults.reordering)) {
    const Ticks usual = delay() + way(from, to);
    arrivals.push_back(usual + units(random_.between(0, 60)));
  } else {
    Ticks& last = last_arrival_[{from, to}];
    const Ticks usual = delay() + way(from, to);
    last = std::max(last, now + usual + retransmission());
    arrivals.push_back(last - now);
  }
  if (strikes(Fault::duplicate, faults.duplicates))
    arrivals.push_back(way(from, to) + units(random_.between(delay_min_, 80)));
  return arrivals;
}

}  // namespace bellwether::simulation
