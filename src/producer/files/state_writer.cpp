#include "producer/files/state_writer.hpp"

#include <algorithm>
#include <utility>

namespace bellwether::producer::files {
namespace {

// An append would write a whole block too.
constexpr std::size_t small_state_bytes_max = 4096;

}  // namespace

Result<void> StateWriter::save(State progress, const std::set<std::string>& logs) {
  const StateUpdate update = take_changes(progress, logs);
  if (appendable_bytes_ > 0) {
    const std::string text = to_text(update);
    if (text.size() <= appendable_bytes_ && store_.append(text)) {
      appendable_bytes_ -= text.size();
      return {};
    }
  }
  return replace(std::move(progress));
}

Result<void> StateWriter::replace(State state) {
  appendable_bytes_ = 0;
  state.partitions = partitions_;
  catalogue_.fill_in(state);
  const std::string text = to_text(state);
  if (text.size() <= small_state_bytes_max) return store_.save(text);
  return store_.save(open_for_updates(text)).transform([&] { appendable_bytes_ = text.size(); });
}

Result<void> StateWriter::fold_updates() {
  appendable_bytes_ = 0;
  const Result<std::string> text = store_.load();
  if (!text) return std::unexpected(text.error());
  if (!is_open_for_updates(*text)) return {};
  return parse_state(*text).and_then([&](const State& state) { return store_.save(to_text(state)); });
}

StateUpdate StateWriter::take_changes(const State& progress, const std::set<std::string>& logs) {
  StateUpdate update;
  update.changed = progress;
  for (const std::string& log : logs) take_changed_files(log, update);
  for (const std::uint32_t key : catalogue_.former().take_changes()) {
    const FileRecord* record = catalogue_.former().find(key);
    record != nullptr ? update.changed.former.push_back(*record) : update.dropped_former.push_back(key);
  }
  for (const std::string& log : std::exchange(changed_partitions_, {})) {
    const auto found = partitions_.find(log);
    found != partitions_.end() ? (void)update.changed.partitions.insert(*found)
                               : update.dropped_partitions.push_back(log);
  }
  for (const std::string& path : catalogue_.archives().take_changes()) {
    if (catalogue_.archives().is_saved(path)) {
      update.changed.archives.insert(path);
    } else {
      update.dropped_archives.push_back(path);
    }
  }
  return update;
}

void StateWriter::take_changed_files(const std::string& path, StateUpdate& update) {
  std::vector<FileRecord> records;
  if (const auto log = catalogue_.logs().find(path); log != catalogue_.logs().end()) {
    for (const auto& each : log->second.files) records.push_back(each->record);
  }
  std::vector<FileRecord>& saved = saved_[path];
  std::map<std::uint32_t, const FileRecord*> earlier;
  for (const FileRecord& record : saved) earlier[record.key] = &record;
  for (const FileRecord& record : records) {
    const auto found = earlier.extract(record.key);
    if (!found || *found.mapped() != record) update.changed.files.push_back(record);
  }
  for (const auto& [key, record] : earlier) update.dropped_files.push_back(key);
  // An update adds new records at the end, and leaves the others where they are.
  std::erase_if(saved, [&](const FileRecord& record) { return earlier.contains(record.key); });
  if (!std::ranges::starts_with(records, saved, {}, &FileRecord::key, &FileRecord::key)) {
    for (const FileRecord& record : records) update.order.push_back(record.key);
  }
  saved = std::move(records);
  if (saved.empty()) saved_.erase(path);
}

}  // namespace bellwether::producer::files
