#include "node/descriptors.hpp"

#include <sys/resource.h>

#include <algorithm>

#include "transport/limits.hpp"

namespace bellwether::node {
namespace {

// Segments, checkpoints and indexes that are written and read at once, four connections for each member, and
// connections that are being told that there are too many (256).
constexpr std::size_t kept_for_others = 512;

}  // namespace

void raise_descriptor_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  static_cast<void>(::setrlimit(RLIMIT_NOFILE, &limit));
}

std::size_t connections_within(std::size_t descriptors, std::size_t wanted) {
  return std::min(wanted, descriptors - std::min(descriptors / 2, kept_for_others));
}

std::size_t connections_within_limit(std::size_t wanted) {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY) return wanted;
  return connections_within(static_cast<std::size_t>(limit.rlim_cur), wanted);
}

// These connections take the descriptors that the clients leave, and a few of the kept ones otherwise.
std::size_t relayed_calls_max() {
  constexpr std::size_t least = 64;
  constexpr std::size_t most = 4'096;
  const std::size_t clients = transport::ConnectionLimits().connections_max;
  return std::max(connections_within_limit(clients + most), clients + least) - clients;
}

}  // namespace bellwether::node
