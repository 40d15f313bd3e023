#include "ctl/disk/inspect_view.hpp"

#include <array>
#include <cstdint>
#include <cstdio>
#include <nlohmann/json.hpp>
#include <optional>

#include "protocol/plain_json.hpp"

namespace bellwether::ctl {
namespace {

using nlohmann::ordered_json;

// What is known of one segment, from what was read or else from its neighbours' first records.
struct SegmentView {
  std::uint64_t number = 0;
  const char* what = "";
  std::uint64_t used_bytes = 0;
  Index first = 0;  // entries [first, end)
  Index end = 0;
  Offset first_offset = 0;  // messages [first_offset, end_offset)
  Offset end_offset = 0;
  Ballot ballot;  // of the last entry before it
};

std::vector<SegmentView> views_of(const storage::Inspection& found) {
  std::vector<SegmentView> views;
  for (std::size_t at = 0; at < found.segments.size(); ++at) {
    const storage::SegmentHeader& header = found.segments[at].header;
    const auto& opening = found.segments[at].opening;
    SegmentView view{.number = header.number, .what = "preallocated", .ballot = {}};
    if (opening) {
      const bool is_full = at + 1 < found.segments.size() && found.segments[at + 1].opening;
      view.what = is_full ? "full" : "newest";
      view.first = view.end = opening->last + 1;
      view.first_offset = view.end_offset = opening->next_offset;
      view.ballot = opening->last_ballot;
      if (is_full) {
        const storage::Opening& next = *found.segments[at + 1].opening;
        view.used_bytes = next.previous_end - header.start;
        view.first = next.previous_first.index;
        view.first_offset = next.previous_first.offset;
        view.end = next.last + 1;
        view.end_offset = next.next_offset;
      } else if (found.reading && found.problem.empty()) {
        view.used_bytes = found.reading->position - header.start;
        view.first = found.reading->map->segments().back().first.index;
        view.first_offset = found.reading->map->segments().back().first.offset;
        view.end = found.reading->map->last() + 1;
        view.end_offset = found.reading->map->next_offset();
      }
    }
    views.push_back(view);
  }
  return views;
}

std::string text_of(const Ballot& ballot) {
  return "round " + std::to_string(ballot.round) + ", priority " + std::to_string(ballot.priority) +
         ", node " + std::to_string(number(ballot.id));
}

std::string range(std::uint64_t first, std::uint64_t end) {
  if (first >= end) return "-";
  return std::to_string(first) + " to " + std::to_string(end - 1);
}

std::string segment_lines(const storage::Inspection& found) {
  std::string text = "  segment  entries               topic \"messages\"      bytes used    what\n";
  for (const SegmentView& view : views_of(found)) {
    std::array<char, 160> line{};
    std::snprintf(line.data(), line.size(), "  %-7llu  %-20s  %-20s  %-12llu  %s\n",
                  static_cast<unsigned long long>(view.number), range(view.first, view.end).c_str(),
                  range(view.first_offset, view.end_offset).c_str(),
                  static_cast<unsigned long long>(view.used_bytes), view.what);
    text += line.data();
  }
  return text;
}

std::string archive_lines(const storage::Manifest& archive) {
  std::string text = "archive: the live messages up to entry " + std::to_string(archive.end) + "\n";
  for (const storage::PackedFile& file : archive.files) {
    text += "  " + storage::packed_name(file.id) + "  entries " + range(file.from + 1, file.to + 1) + "  " +
            std::to_string(file.bytes) + " bytes\n";
  }
  return text;
}

std::vector<storage::TopicCount> committed_messages(const storage::Inspection& found) {
  const replication::StableState& state = found.reading->state;
  return storage::count_kept_messages(state.decided_state().logs(), found.archive, state.base());
}

std::string state_lines(const storage::Inspection& found) {
  const storage::LogReading& reading = *found.reading;
  const replication::StableState& state = reading.state;
  std::string text = "promised: " + text_of(state.promised()) + "\n";
  if (state.is_removed()) text += "removed: this node is no longer a member\n";
  text += "committed: entry " + std::to_string(state.decided()) + " of " + std::to_string(state.last()) +
          ", as far as this node has noted\n";
  const storage::BaseMark base = reading.map->base();
  text += "kept: " + storage::summarize(committed_messages(found)) + "\n";
  text += "in the topic \"messages\", first message kept: " + std::to_string(found.first_offset()) +
          (base.index > 0
               ? "; entries up to " + std::to_string(base.index) + " are dropped, a snapshot replaces them\n"
               : ", nothing was dropped\n");
  if (reading.report.torn_bytes > 0) {
    text += "unfinished: " + std::to_string(reading.report.torn_bytes) +
            " bytes of a write that was never acknowledged, at the end; the next start cuts them off\n";
  }
  for (const std::string& note : reading.report.notes) text += "note: " + note + "\n";
  if (state.lost() == replication::beyond_every_log) {
    text +=
        "in doubt: a start found that these files are a copy, and has not heard from all others yet what the "
        "node has promised and confirmed since the copy was made\n";
  } else if (state.lost().index > 0) {
    text += "lost: the log ended with entry " + std::to_string(state.lost().index) + " of " +
            text_of(state.lost().ballot) + ", and not all of it is here\n";
  }
  text += "ballots:\n";
  for (const auto& run : state.ballots().runs()) {
    text += "  from entry " + std::to_string(run.first) + ": " + text_of(run.ballot) + "\n";
  }
  text += "members of cluster " + state.decided_state().cluster() + ":\n";
  for (const auto& [id, member] : state.decided_state().members().all()) {
    text += "  " + std::to_string(number(id)) + "  " + member.address +
            (member.votes ? "  votes" : "  learner") + "\n";
  }
  return text + "producers: " + std::to_string(state.decided_state().producers().size()) + "\n";
}

ordered_json json_of(const Ballot& ballot) {
  return {{"round", ballot.round}, {"priority", ballot.priority}, {"id", number(ballot.id)}};
}

ordered_json segments_json(const storage::Inspection& found) {
  ordered_json segments = ordered_json::array();
  for (const SegmentView& view : views_of(found)) {
    segments.push_back({{"number", view.number},
                        {"what", view.what},
                        {"bytes", view.used_bytes},
                        {"first_entry", view.first},
                        {"end_entry", view.end},
                        {"first_offset", view.first_offset},
                        {"end_offset", view.end_offset}});
  }
  return segments;
}

ordered_json archive_json(const storage::Manifest& archive) {
  ordered_json files = ordered_json::array();
  for (const storage::PackedFile& file : archive.files) {
    files.push_back({{"number", file.id},
                     {"bytes", file.bytes},
                     {"first_entry", file.from + 1},
                     {"end_entry", file.to + 1}});
  }
  return {{"end_entry", archive.end + 1}, {"cleaned_at", archive.cleaned_at}, {"files", files}};
}

ordered_json recovery_json(const Result<backup::RebuildPlan>& plan) {
  if (!plan) return {{"problem", plan.error().what}};
  const backup::DamagedLog& log = *plan->log;
  ordered_json json = {{"entry", log.end().index}, {"round", log.end().ballot.round}};
  if (log.end_ms() > 0) json["time"] = rfc3339(log.end_ms());
  json["last_seen"] = log.last_seen();
  json["missing"] = plan->missing;
  return json;
}

void add_state(ordered_json& json, const storage::Inspection& found) {
  const storage::LogReading& reading = *found.reading;
  const replication::StableState& state = reading.state;
  json["promised"] = json_of(state.promised());
  json["removed"] = state.is_removed();
  json["decided"] = state.decided();
  const bool is_in_doubt = state.lost() == replication::beyond_every_log;
  if (is_in_doubt) json["in_doubt"] = true;
  if (state.lost().index > 0 && !is_in_doubt)
    json["lost"] = {{"last", state.lost().index}, {"ballot", json_of(state.lost().ballot)}};
  if (!reading.report.notes.empty()) json["notes"] = reading.report.notes;
  json["last"] = state.last();
  json["base"] = reading.map->base().index;
  json["cluster"] = state.decided_state().cluster();
  json["first_offset"] = found.first_offset();
  json["next_offset"] = state.decided_state().next_offset();
  for (const auto& [name, messages] : committed_messages(found))
    json["topics"].push_back({{"name", name}, {"messages", messages}});
  for (const auto& run : state.ballots().runs()) {
    json["ballots"].push_back({{"first_entry", run.first}, {"ballot", json_of(run.ballot)}});
  }
  for (const auto& [id, member] : state.decided_state().members().all()) {
    json["members"].push_back({{"id", number(id)}, {"address", member.address}, {"vote", member.votes}});
  }
}

}  // namespace

std::string show_inspection(const storage::Inspection& found) {
  std::string text = segment_lines(found);
  if (storage::are_copies(found.segments)) {
    text +=
        "copy: these files were copied or restored. Nobody can tell from them what the node has promised and "
        "confirmed since the copy was made\n";
  }
  for (const auto& [index, problem] : found.checkpoints) {
    text +=
        "checkpoint of entry " + std::to_string(index) + ": " + (problem.empty() ? "good" : problem) + "\n";
  }
  for (const auto& [segment, entries, problem] : found.repairs) {
    text += "repair of segment " + std::to_string(segment) + ": " +
            (problem.empty() ? std::to_string(entries) + " entries" : problem) + "\n";
  }
  if (found.archive) text += archive_lines(*found.archive);
  if (found.reading) text += state_lines(found);
  return text;
}

std::string json_of_inspection(const storage::Inspection& found, const storage::Verification* verified,
                               const Result<backup::RebuildPlan>* rebuild) {
  ordered_json json;
  json["segments"] = segments_json(found);
  if (storage::are_copies(found.segments)) json["copy"] = true;
  json["checkpoints"] = ordered_json::array();
  for (const auto& [index, problem] : found.checkpoints) {
    json["checkpoints"].push_back({{"entry", index}, {"good", problem.empty()}});
  }
  json["repairs"] = ordered_json::array();
  for (const auto& [segment, entries, problem] : found.repairs) {
    json["repairs"].push_back({{"segment", segment}, {"entries", entries}, {"good", problem.empty()}});
  }
  if (found.archive) json["archive"] = archive_json(*found.archive);
  if (found.reading) add_state(json, found);
  if (!found.problem.empty()) json["problem"] = found.problem;
  if (verified != nullptr) {
    json["problems"] = verified->problems;
    json["repaired"] = verified->repaired;
  }
  if (rebuild != nullptr) json["recovery"] = recovery_json(*rebuild);
  return json.dump() + "\n";
}

}  // namespace bellwether::ctl
