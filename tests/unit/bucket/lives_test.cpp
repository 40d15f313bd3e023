// Random lives of a backup (docs/internals/bucket.md). Leaders with different bases change at any object, deposed ones
// go on for a while, machines are rolled back and cloned, and the bucket delays requests, loses responses and omits names.
//
// Every restore point must have exactly the history of the member that wrote it. The best restore point never gets
// worse, and none disappears within the history. Once the faults stop, the backup catches up.
#include "world.hpp"

namespace bellwether::bucket::test {
namespace {

class Life {
 public:
  explicit Life(std::uint64_t seed) {
    world_.random.seed(seed);
    world_.fault_percent = 8;
    // With small pages, a new leader sees only the end of a series.
    if (seed % 2 == 0) world_.page_keys = 6;
    if (seed % 3 == 0) world_.lock = std::errc::permission_denied;
    world_.on_put = [this](const std::string& key) {
      const ObjectName name = parse_key(key).value().name;
      endings.insert(name.ending);
      if (name.is_restore_point()) expected_[name.id] = first_of(*writers_log_, name.last);
    };
    append_messages(world_, log_, 3);
    for (std::size_t at = 0; at < members; ++at) restart(at);
  }

  void run() {
    for (int step = 1; step <= 250 && !testing::Test::HasFailure(); ++step) {
      happen();
      for (const auto& process : processes_) {
        if (!process) continue;
        writers_log_ = &process->log;
        process->uploader.step();
        if (process->term == 0 || !world_.happens(25)) continue;
        while (process->checker.step()) {
        }
      }
      if (step % 25 == 0) verify();
    }
    settle();
  }

  std::set<Ending> endings;
  std::size_t deleted_points = 0;

 private:
  static constexpr std::size_t members = 3;

  std::size_t pick(std::size_t count) { return world_.random() % count; }
  void restart(std::size_t at) {
    processes_[at] = std::make_unique<Process>(world_, log_, 0, pick(log_.size()));
  }

  void happen() {
    world_.now_ms += world_.happens(3) ? pick(9 * day) : pick(minute);
    Process& some = *processes_[pick(members)];
    if (world_.happens(15)) append_messages(world_, log_, 1 + pick(3));
    if (world_.happens(10)) some.base += pick(log_.size() - some.base + 1);
    if (world_.happens(8)) some.term = ++term_;
    if (some.term != term_) some.term = 0;
    if (world_.happens(2)) restart(pick(members));
    if (world_.happens(10) && !world_.delayed.empty()) {
      world_.delayed.front()();
      world_.delayed.erase(world_.delayed.begin());
    }
    if (world_.happens(20)) world_.unlisted.clear();
    if (world_.happens(10)) processes_.back().reset();
    if (!world_.happens(1)) return;
    // The former machines go on as a clone, while the members have an older copy that soon grows past theirs.
    clones_log_ = log_;
    processes_.back() = std::make_unique<Process>(world_, clones_log_, 1);
    log_.resize(log_.size() - pick(std::min<std::size_t>(log_.size() - 2, 8)));
    append_messages(world_, log_, pick(12));
    for (std::size_t at = 0; at < members; ++at) restart(at);
  }

  std::string messages_in(const ObjectName& name) {
    const auto [known, is_new] = messages_.try_emplace(name.id);
    std::string& text = known->second;
    if (!is_new) return text;
    MemoryStore store(world_);
    EXPECT_TRUE(world_.folder().get(store, name).value().for_each_part([&](const Message& part) {
      if (const auto* entries = std::get_if<Entries>(&part)) text += messages_in(entries->entries.items);
      if (const auto* archived = std::get_if<Archived>(&part)) {
        const storage::ArchiveChunk chunk = storage::decode_chunk(archived->chunk).value();
        for (const StoredBatch& batch : chunk.batches) text += batch.bytes.text();
      }
      return Result<void>();
    }));
    return text;
  }
  static std::string messages_in(const Log& log) {
    std::string text;
    for (const EntryPtr& entry : log) {
      if (entry->message_count() > 0) text += messages_of(*entry).text();
    }
    return text;
  }

  void verify() {
    world_.unlisted.clear();
    const Listing listing = listing_of(world_);
    for (const ListedObject& point : listing.all()) {
      if (!point.is_restorable() || !verified_.emplace(point.name.id, point.name).second) continue;
      std::string messages;
      for (const ListedObject* object : listing.chain_of(point)) messages += messages_in(object->name);
      ASSERT_EQ(messages, messages_in(expected_.at(point.name.id)));
    }
    const ListedObject* best = listing.best(&ListedObject::is_restorable);
    for (const auto& [id, name] : verified_) {
      ASSERT_TRUE(best != nullptr && best->name.last >= name.last);
      const bool is_kept = listing.find(id) != nullptr && listing.find(id)->is_whole;
      ASSERT_TRUE(is_kept || name.time_ms + 7 * day < world_.now_ms);
      deleted_points += is_kept ? 0 : 1;
    }
  }

  void settle() {
    world_.fault_percent = 0;
    writers_log_ = &log_;
    processes_[0]->term = ++term_;
    world_.now_ms += 2 * hour;
    processes_[0]->work();
    verify();
    const Listing listing = listing_of(world_);
    EXPECT_TRUE(listing.best([&](const ListedObject& point) {
      return point.is_restorable() && expected_.at(point.name.id) == log_;
    }));
    for (const ListedObject* point : listing.best_of_each_series(&ListedObject::is_restorable)) {
      std::set<ObjectId> lost;
      auto reader = open_chain([&] { return std::make_unique<MemoryStore>(world_); }, world_.folder(),
                               listing.chain_of(*point), {}, lost);
      ASSERT_TRUE(reader) << reader.error().what;
      const Log& expected = expected_.at(point->name.id);
      EXPECT_EQ(state::encode(backup::check(*reader, {}).value().state), state_after(expected));
      // A restore to an earlier point downloads a single stretch again.
      for (const backup::Stretch& stretch : backup::stretches_of(reader->contents())) {
        state::State state = reader->snapshot(stretch.base).and_then(backup::state_of).value();
        ASSERT_TRUE(reader->for_each_entry(stretch, [&state](Index index, const EntryPtr& entry) {
          state.apply(index, *entry);
          return Result<void>();
        }));
        EXPECT_EQ(state::encode(state), state_after(first_of(expected, stretch.last)));
      }
    }
  }

  World world_;
  Log log_;
  Log clones_log_;
  // The last process is the clone, if there is one.
  std::array<std::unique_ptr<Process>, members + 1> processes_;
  std::uint64_t term_ = 0;
  const Log* writers_log_ = nullptr;
  std::map<ObjectId, Log> expected_;
  std::map<ObjectId, std::string> messages_;
  std::map<ObjectId, ObjectName> verified_;
};

TEST(BucketLives, EveryRestorePointHasOneHistoryAndStays) {
  const char* wanted = std::getenv("BELLWETHER_LIVES");
  std::set<Ending> endings;
  std::size_t deleted_points = 0;
  for (std::uint64_t seed = 1; seed <= std::stoull(wanted != nullptr ? wanted : "25") && !HasFailure();
       ++seed) {
    SCOPED_TRACE(seed);
    Life life(seed);
    life.run();
    endings.merge(life.endings);
    deleted_points += life.deleted_points;
  }
  EXPECT_EQ(endings.size(), 4U);
  EXPECT_GT(deleted_points, 0U);
}

}  // namespace
}  // namespace bellwether::bucket::test
