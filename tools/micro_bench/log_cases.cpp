#include <array>
#include <chrono>
#include <optional>
#include <span>
#include <utility>

#include "base/assert.hpp"
#include "cases.hpp"
#include "memory_folder.hpp"
#include "messages.hpp"
#include "storage/log_files.hpp"
#include "storage/recovery/log_opening.hpp"

namespace bellwether::micro_bench {
namespace {

// What is to be done beside the writing is not.
class NoBackground : public storage::Background {
 public:
  void add(Job) override {}
  void add_after(std::chrono::milliseconds, Job) override {}
};

// Written, not synced: without threads, clocks and a kernel, so that its instructions can be counted.
class WriterCase : public Case {
 public:
  WriterCase() {
    storage::LogOptions options;
    options.draw_id = [] { return 1; };
    auto opened = storage::open_log(memory_.folder(), options, {});
    BELLWETHER_ASSERT(opened.has_value());
    files_.emplace(*std::move(opened), options, background_, background_, storage::LogFiles::Events{});
  }

  void run_entry() override {
    ++index_;
    const EntryPtr entry = entry_of_messages(index_, {1, 0, NodeId{1}}, last_);
    auto records = std::make_shared<std::vector<replication::NumberedRecord>>();
    records->push_back({index_, replication::AppendRecord{.first = index_, .entries = {entry}}});
    const storage::LogWriter::Records batch = std::move(records);
    files_->expect(*batch);
    const auto written = files_->writer().write(std::span(&batch, 1));
    BELLWETHER_ASSERT(written.has_value());
  }

 private:
  storage::memory::MemoryFolder memory_;
  NoBackground background_;
  std::optional<storage::LogFiles> files_;
  Index index_ = 0;
  Sequence last_ = 0;
};

std::unique_ptr<Case> writer() { return std::make_unique<WriterCase>(); }

}  // namespace

std::span<const NamedCase> log_cases() {
  static constexpr std::array cases{NamedCase{"log-writer", writer}};
  return cases;
}

}  // namespace bellwether::micro_bench
