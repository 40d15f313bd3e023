// library_application PREFIX SEED MEMBERS: holds locks, watches keys, and prints what it believes.
// tests/cluster/support/applications.py runs it, and beliefs.py describes the output.
#include <chrono>
#include <cstdio>
#include <iostream>
#include <random>
#include <string>
#include <thread>

#include "bellwether/client.hpp"

namespace {

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

constexpr auto tick = 100ms;
// This is NATIVE_TTL of applications.py.
constexpr auto ttl = 8s;

void report(const char* verb, const std::string& subject, const std::string& detail,
            Clock::time_point when = Clock::now()) {
  const std::chrono::duration<double> seconds = when.time_since_epoch();
  std::printf("%f %s %s %s\n", seconds.count(), verb, subject.c_str(), detail.c_str());
  std::fflush(stdout);
}

void compete(bellwether::Client& cluster, const std::string& prefix, const std::string& lock,
             std::mt19937 random) {
  const bool is_busy = lock.starts_with("busy");
  for (int term = 1;; ++term) {
    std::this_thread::sleep_for(random() % 4 * tick);  // gives others a turn
    bellwether::LeadOptions options{.ttl = ttl};
    options.on_lost = [lock](std::string_view why) { report("lost", lock, std::string(why)); };
    if (is_busy) options.wait = std::chrono::milliseconds(random() % 2000);
    const auto lead = cluster.try_lead(prefix + lock, options);
    if (!lead) {
      const bool timed_out = is_busy && lead.error().kind() == bellwether::ClientError::Kind::not_leading;
      if (!timed_out) report("lost", lock, lead.error().what());
      continue;
    }
    const auto end = is_busy ? Clock::now() + 3 * tick : Clock::time_point::max();
    // The clock is read first, so a delay of this thread cannot lengthen the term.
    for (auto when = Clock::now(); when < end && lead->holds(); when = Clock::now()) {
      report("leads", lock, std::to_string(term), when);
      std::this_thread::sleep_for(tick);  // stands for work
    }
  }
}

void watch(bellwether::Client& cluster, const std::string& prefix, const std::string& key) {
  for (auto values = cluster.watch(prefix + key + "/value");;) {
    if (const auto next = values.try_next()) {
      report("sees", key + ":watch", (*next)->value_or(""));
    } else {
      report("lost", key + ":watch", next.error().what());
      std::this_thread::sleep_for(tick);  // paces the retries
    }
  }
}

}  // namespace

int main(int argc, char** argv) try {
  if (argc != 4) {
    std::cerr << "usage: library_application PREFIX SEED MEMBERS\n";
    return 2;
  }
  const std::string prefix = argv[1];
  const std::mt19937 random(std::stoul(argv[2]));
  bellwether::Client cluster(argv[3]);
  const std::jthread steady([&] { compete(cluster, prefix, "steady-library", random); });
  const std::jthread busy([&] { compete(cluster, prefix, "busy-native", random); });
  const std::jthread quiet([&] { watch(cluster, prefix, "quiet"); });
  watch(cluster, prefix, "busy");
} catch (const std::exception& error) {
  std::cerr << error.what() << "\n";
  return 1;
}
