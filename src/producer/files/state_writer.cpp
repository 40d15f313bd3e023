#include "producer/files/state_writer.hpp"

#include <utility>

namespace bellwether::producer::files {
namespace {

// An append would write a whole block too.
constexpr std::size_t small_state_bytes_max = 4096;

}  // namespace

Result<void> StateWriter::save(State progress) {
  const StateUpdate update = take_changes(progress);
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
  return store_.save(open_for_updates(text)).map([&] { appendable_bytes_ = text.size(); });
}

Result<void> StateWriter::fold_updates() {
  appendable_bytes_ = 0;
  const Result<std::string> text = store_.load();
  if (!text) return tl::unexpected(text.error());
  if (!is_open_for_updates(*text)) return {};
  return parse_state(*text).and_then([&](const State& state) { return store_.save(to_text(state)); });
}

StateUpdate StateWriter::take_changes(const State& progress) {
  StateUpdate update;
  update.changed = progress;
  take_changed_files(update);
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

void StateWriter::take_changed_files(StateUpdate& update) {
  auto earlier = std::exchange(saved_, {});
  for (const auto& [path, log] : catalogue_.logs()) {
    bool is_reordered = false;
    std::uint32_t after = 0;
    for (const auto& each : log.files) {
      const FileRecord& record = each->record;
      saved_.insert(earlier.extract(record.key));
      Saved& saved = saved_[record.key];
      if (saved.record != record) update.changed.files.push_back(saved.record = record);
      is_reordered = is_reordered || saved.after != after;
      saved.after = std::exchange(after, record.key);
    }
    if (!is_reordered) continue;
    for (const auto& each : log.files) update.order.push_back(each->record.key);
  }
  for (const auto& [key, saved] : earlier) update.dropped_files.push_back(key);
}

}  // namespace bellwether::producer::files
