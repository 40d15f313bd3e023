// api/problems/silences.hpp: the problems that an operator has declared intended. They are among the cluster's own
// keys, so members of any release replicate them, and backups contain them.
//
//   key                               value
//   \0 silence \0 KIND \0 SUBJECT     the lines UNTIL, PAUSE, AUTHOR and REASON
//
// Threads: any, except for change_silence().
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "protocol/problem_kinds.hpp"
#include "service/problems.hpp"
#include "service/store_service.hpp"

namespace bellwether::problems {

constexpr std::size_t silences_max = 1'000;

struct Silence {
  // The silence ends at this time of the wall clock, or never if it is 0.
  std::uint64_t until_ms = 0;
  // Unless this is 0, the problem is reported after all once it has lasted so long.
  std::uint64_t pause_ms = 0;
  std::string author = {};
  std::string reason = {};
  // A token may know the silenced group or topic if it may use this topic. The empty name stands for all topics.
  std::string topic = {};
  // This is the summary of a problem that the silence holds back now, or empty.
  std::string summary = {};
};
using Silences = std::map<std::pair<Kind, std::string>, Silence>;

Cost cost_of_silences(const state::Store& store);
// Leaves out the silences that have ended.
Silences read_silences(const state::Store& store, std::uint64_t now_ms);
// Stores or removes a silence, if the grant has `operate`.
void change_silence(service::StoreService& store, service::SilenceChange change,
                    const service::GrantPtr& grant, std::uint64_t now_ms, service::OnReply<Done> done);

}  // namespace bellwether::problems
