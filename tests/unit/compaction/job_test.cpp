#include "compaction/job.hpp"

#include <gtest/gtest.h>

#include <deque>
#include <random>

#include "compaction/schedule.hpp"
#include "compaction/thinning.hpp"
#include "records/builder.hpp"
#include "state/live_table.hpp"
#include "state/state_encoding.hpp"

namespace bellwether::compaction::job_test {
namespace {

constexpr PartitionId one{1};
constexpr std::array both{one, PartitionId{2}};
constexpr std::uint64_t keep_tombstones_ms = 60;

struct Record {
  std::optional<std::string> key;
  std::optional<std::string> value;
  std::uint64_t appended_ms = 0;
  std::uint64_t copied_ms = 0;
  friend bool operator==(const Record&, const Record&) = default;
};
using Records = std::map<Offset, Record>;

// A topic of two partitions. Its disk loses each batch as soon as the state calls it dead. Beside the disk, a
// model applies the rules record by record.
struct Topic {
  Topic() {
    add(InitCluster{"owls", "token", "127.0.0.1:1", 0});
    add(RaiseLevel{state::retention_level});
    set_policy("compact");
  }

  const state::Partition& partition(PartitionId id = one) const { return *state.logs().find(id); }
  const TopicPolicy& policy() const { return state.logs().find("users")->policy; }
  void set_policy(const std::string& name) {
    add(SetLog{"users", 2, 0,
               "cleanup.policy=" + name + "\ndelete.retention.ms=" + std::to_string(keep_tombstones_ms)});
  }

  // The entry and the state go through their encodings.
  void add(EntryContent content, std::vector<Bytes> messages = {}) {
    const Index index = state.applied() + 1;
    const EntryPtr made = make_entry(index, {}, ++now_ms, std::move(content), std::move(messages));
    std::string encoded;
    for (const Bytes& chunk : made->encoded) encoded += chunk.text();
    const EntryPtr entry = parse_entry(index, Bytes::of(encoded)).value();
    state.apply(index, *entry);
    state = state::decode_state(Bytes::of(state::encode(state)).span()).value();
    if (const auto* batch = std::get_if<Batch>(&entry->content)) {
      std::size_t at = 0;
      for (const Group& group : batch->groups) {
        disk.push_back(stored_group_of(group, group.offset, index, *entry));
        disk.back().bytes = messages_of(*entry).slice(std::exchange(at, at + group.bytes), group.bytes);
      }
    }
    std::erase_if(disk, [table = state::live_table_of(state)](const StoredBatch& stored) {
      const state::LiveRange* live = table.find(stored.part);
      return live == nullptr || stored.next() <= live->first;
    });
  }

  // An empty list stands for a plain message.
  void produce(PartitionId id, const std::vector<Record>& sent, records::Compression compression = {}) {
    records::BatchBuilder builder;
    const Offset offset = partition(id).next;
    model[id][offset] = {{}, "", now_ms + 1};
    for (const Record& record : sent) {
      model[id][offset + builder.count()] = {record.key, record.value, now_ms + 1};
      builder.add({.key = record.key, .value = record.value});
    }
    Group group{.count = std::max(builder.count(), 1U),
                .part = id,
                .is_record_batch = !sent.empty(),
                .offset = offset};
    const Bytes bytes = sent.empty() ? Bytes::of(std::string(4, '\0'))
                                     : std::move(builder).finish(0, {.compression = compression});
    group.bytes = static_cast<std::uint32_t>(bytes.size());
    add(Batch{{group}}, {bytes});
  }

  bool append(const PassEntry& entry) {
    if (!state.logs().may_copy(entry.batch)) return false;
    EXPECT_TRUE(policy().compacts);
    add(entry.batch, entry.messages);
    if (!entry.batch.step->begins()) compact_model(*entry.batch.step);
    return true;
  }

  void compact_model(const PassStep& step) {
    Records& all = model[step.partition];
    const auto end = all.lower_bound(partition(step.partition).pass_end);
    for (auto at = all.lower_bound(step.from); at != end && at->first < step.to;) {
      Record& record = at->second;
      const bool is_superseded =
          std::any_of(std::next(at), end, [&](const auto& later) { return later.second.key == record.key; });
      const bool has_expired =
          !record.value && record.copied_ms != 0 && record.copied_ms + keep_tombstones_ms <= step.agreed_ms;
      if (record.copied_ms == 0) record.copied_ms = now_ms;
      const bool goes = record.key && std::next(at) != end && (is_superseded || has_expired);
      at = goes ? all.erase(at) : std::next(at);
    }
  }

  // Returns the offset at which the next read begins.
  Offset read(PartitionId id, Offset offset, std::size_t count, std::vector<StoredBatch>& batches) const {
    const state::StoredRange range = partition(id).range_at(offset);
    for (const StoredBatch& stored : disk) {
      if (stored.part != range.id || stored.next() <= range.first) continue;
      batches.emplace_back(stored).part = id;
      if (--count == 0) return stored.next();
    }
    return range.end;
  }

  Records consume(PartitionId id) const {
    Records seen;
    for (Offset next = partition(id).first; next < partition(id).next;) {
      std::vector<StoredBatch> batches;
      const Offset from = std::exchange(next, read(id, next, 1, batches));
      for (const StoredBatch& stored : batches) {
        const Bytes bytes =
            stored.is_record_batch ? stored.bytes : records::batch_of_plain({stored.bytes.span()}).bytes;
        const records::Unpacked batch(bytes, stored.count);
        for (std::uint32_t at = 0; at < batch.count(); ++at) {
          using Text = std::optional<std::string>;
          const Offset offset = stored.offset + batch.offset_delta(at);
          if (offset >= from)
            seen[offset] = {Text(batch.key(at)), Text(batch.value(at)), stored.time_ms, stored.copied_ms};
        }
      }
    }
    return seen;
  }

  std::vector<PassEntry> step(Job& job, std::size_t count) const {
    std::vector<StoredBatch> batches;
    auto positions = job.wants(state.logs());
    for (auto& [id, offset] : positions) offset = read(id, offset, count, batches);
    return job.take(batches, positions, now_ms);
  }

  // Returns false if the pass has failed.
  bool run_pass() {
    append(begin_pass(partition(), partition().next, now_ms));
    Job job(state, both, {});
    while (!job.is_done()) {
      for (const PassEntry& entry : step(job, 100)) EXPECT_TRUE(append(entry));
    }
    return job.take_failures().empty();
  }

  std::uint64_t now_ms = 1'000;
  state::State state;
  std::vector<StoredBatch> disk;
  std::map<PartitionId, Records> model;
};

class RandomLife : public Topic {
 public:
  explicit RandomLife(std::uint64_t seed) : random_(seed) {}

  void act() {
    const PartitionId id = both.at(below(2));
    const std::uint64_t dice = below(200);
    if (dice < 40) return produce_some(id);
    if (dice < 50) return void(append(begin_pass(partition(id), partition(id).next, now_ms)));
    if (dice < 53) return change_leader();
    if (dice < 56) return add(TrimLog{partition().topic_id, {below(partition().next + 1)}});
    if (dice < 58 || (dice < 90 && !policy().compacts))
      return set_policy(policy().compacts ? "delete" : "compact");
    if (dice == 58 && below(4) == 0)
      return add(
          ResetCluster{"larks", state.cluster(), state.epoch() + 1, NodeId{1}, "token", "127.0.0.1:1"});
    // An entry of an earlier job arrives late, or for the second time.
    if (dice < 75 && !made_.empty())
      return void(append(made_[made_.size() - 1 - below(std::min<std::size_t>(made_.size(), 20))]));
    work();
  }

  int finished_passes = 0;

 private:
  std::uint64_t below(std::uint64_t end) { return random_() % end; }

  void produce_some(PartitionId id) {
    std::vector<Record> sent(below(12) == 0 ? 0 : 1 + below(8));
    for (Record& record : sent) {
      if (below(30) > 0) record.key = std::string(below(16), 'k');
      if (below(3) > 0) record.value = std::string(below(3) * 10, static_cast<char>('a' + below(26)));
    }
    produce(id, sent, static_cast<records::Compression>(below(3) == 0 ? below(5) : 0));
  }

  void change_leader() {
    job_.reset();
    waiting_.clear();
  }

  void work() {
    if (!waiting_.empty()) {
      if (append(waiting_.front()) && !partition(waiting_.front().batch.step->partition).new_copy.exists())
        ++finished_passes;
      return waiting_.pop_front();
    }
    if (!job_ || job_->is_done())
      job_.emplace(state, both,
                   JobOptions{.seed = random_(),
                              .keys_max = 8 + below(40),
                              .entry_bytes = below(900),
                              .batch_bytes_max = 140});
    for (const PassEntry& entry : step(*job_, 1 + below(12))) made_.push_back(waiting_.emplace_back(entry));
    EXPECT_TRUE(job_->take_failures().empty());
  }

  std::mt19937_64 random_;
  std::optional<Job> job_;
  std::deque<PassEntry> waiting_;
  std::vector<PassEntry> made_;
};

TEST(CompactionJob, AfterEveryEntryAConsumerSeesExactlyWhatTheModelKeeps) {
  constexpr int seeds = 20;
  int passes = 0;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    RandomLife life(seed);
    for (int turn = 0; turn < 400; ++turn) {
      life.act();
      for (const PartitionId id : both) {
        const Records kept(life.model[id].lower_bound(life.partition(id).first), life.model[id].end());
        ASSERT_TRUE(life.consume(id) == kept) << "seed " << seed << ", turn " << turn;
      }
    }
    passes += life.finished_passes;
  }
  EXPECT_GT(passes, 5 * seeds);
}

TEST(CompactionJob, ABatchThatTheLeaderDoesNotFindIsNotTakenForAGap) {
  for (const int lost : {0, 1, 2}) {
    Topic topic;
    topic.produce(one, {{"a", "1"}});
    ASSERT_TRUE(topic.run_pass());
    topic.produce(one, {{"b", "1"}});
    topic.produce(one, {{"c", "1"}});
    ASSERT_EQ(topic.disk.size(), 3U) << "the batch that was copied is dead";
    topic.disk.erase(topic.disk.begin() + lost);
    EXPECT_FALSE(topic.run_pass());
    EXPECT_EQ(topic.partition().new_copy.end, 0U);
  }
}

TEST(CompactionJob, ABatchThatCannotBeUnpackedIsCopiedAsItIs) {
  Topic topic;
  topic.add(Batch{{{.count = 3, .bytes = 4, .part = one, .is_record_batch = true}}}, {Bytes::of("junk")});
  topic.produce(one, {{"a", "1"}});
  ASSERT_TRUE(topic.run_pass());
  EXPECT_EQ(topic.disk.at(0).part, topic.partition().old_copy.id);
  EXPECT_EQ(topic.disk.at(0).bytes.text(), "junk");
}

// A topic that had once been compacted escaped the flags for ever.
TEST(CompactionJob, TheFlagsSpareAPartitionAndItsCopyOnlyWhileItCompacts) {
  Topic topic;
  const auto is_exempt = [&topic] { return state::live_table_of(topic.state).find(one)->is_exempt; };
  topic.produce(one, {{"a", "1"}});
  EXPECT_TRUE(is_exempt());
  topic.run_pass();
  const PartitionId copy = topic.partition().old_copy.id;
  EXPECT_TRUE(state::live_table_of(topic.state).find(copy)->is_exempt);
  topic.set_policy("delete");
  EXPECT_FALSE(is_exempt());
  EXPECT_FALSE(state::live_table_of(topic.state).find(copy)->is_exempt);
  EXPECT_EQ(topic.partition().first_kept([](PartitionId id) -> Offset { return id == one ? 1 : 0; }), 0U);
  EXPECT_EQ(topic.partition().first_kept([copy](PartitionId id) -> Offset { return id == copy ? 1 : 0; }),
            1U);
}

TEST(CompactionSchedule, APassIsDueWhenTheNewBytesReachThoseOfTheCopyOrTheLagIsOver) {
  Topic topic;
  const auto is_due_in = [&](std::uint64_t ms) {
    return is_due(topic.partition(), topic.policy(), topic.partition().next, topic.now_ms + ms);
  };
  // A message that a pass has only just spared is already that old.
  const std::uint64_t lag_ms = topic.policy().compact_within_ms - spared_ms_max;
  const std::string large(new_bytes_min * 2 / 3, 'x');
  EXPECT_FALSE(is_due_in(lag_ms));
  topic.produce(one, {{"a", large}});
  EXPECT_FALSE(is_due_in(lag_ms - 10));
  EXPECT_TRUE(is_due_in(lag_ms));
  topic.produce(one, {{"b", large}, {"c", large}});
  EXPECT_TRUE(is_due_in(0));
  EXPECT_FALSE(is_due(topic.partition(), topic.policy(), 1, topic.now_ms)) << "most of it is too young";
  topic.run_pass();
  EXPECT_FALSE(is_due_in(lag_ms));
  topic.produce(one, {{"a", large}, {"a", large}});
  EXPECT_FALSE(is_due_in(0));
  topic.produce(one, {{"a", large + large}, {"b", {}}, {"c", {}}});
  EXPECT_TRUE(is_due_in(0));
  topic.run_pass();
  EXPECT_FALSE(is_due_in(keep_tombstones_ms));
  EXPECT_TRUE(is_due_in(lag_ms)) << "for the tombstone of b";
  topic.now_ms += lag_ms;
  topic.run_pass();
  EXPECT_FALSE(is_due_in(lag_ms)) << "the tombstone of c is the last record";
  EXPECT_EQ(topic.consume(one).size(), 2U) << "it stays beside the value of a";
}

TEST(CompactionSchedule, AnExplicitSegmentTimeHastensThePassOfADirtyPartition) {
  Topic topic;
  const auto is_due_in = [&](std::uint64_t ms) {
    return is_due(topic.partition(), topic.policy(), topic.partition().next, topic.now_ms + ms);
  };
  topic.produce(one, {{"a", std::string(2000, 'x')}});
  topic.run_pass();
  topic.produce(one, {{"b", "small"}});
  topic.set_policy("compact\nsegment.ms=100");
  EXPECT_FALSE(is_due_in(segment_ms_min));
  topic.set_policy("compact\nmin.cleanable.dirty.ratio=0.001\nsegment.ms=100");
  EXPECT_FALSE(is_due_in(1000));
  EXPECT_TRUE(is_due_in(segment_ms_min));
}

TEST(CompactionSchedule, APassSparesTheNewestHourUnlessTheTopicAsksForLess) {
  constexpr std::uint64_t now_ms = 10 * spared_ms_max;
  using Ages = std::vector<std::uint64_t>;
  Topic topic;
  topic.produce(one, {{"a", "1"}});
  const auto ages_with = [&](const std::string& configs, Urgency urgency = Urgency::usual) {
    topic.set_policy("compact\n" + configs);
    Ages ages;
    for (const EndSearch& search :
         end_searches(topic.partition(), *topic.state.logs().find("users"), now_ms, urgency))
      ages.push_back(now_ms - search.since_ms);
    return ages;
  };
  EXPECT_EQ(ages_with("segment.ms=604800000"), Ages{spared_ms_max});
  EXPECT_EQ(ages_with("segment.ms=100"), Ages{100});
  EXPECT_EQ(ages_with("max.compaction.lag.ms=1000"), Ages{500});
  EXPECT_EQ(ages_with("max.compaction.lag.ms=1"), Ages{});
  EXPECT_EQ(ages_with("min.compaction.lag.ms=7"), (Ages{7, spared_ms_max}));
  EXPECT_EQ(ages_with("min.compaction.lag.ms=7200000"), Ages{7'200'000});
  EXPECT_EQ(ages_with("min.compaction.lag.ms=7", Urgency::purge), Ages{7});
  EXPECT_EQ(ages_with("min.compaction.lag.ms=7", Urgency::full_disk), Ages{7});
  EXPECT_EQ(ages_with("min.compaction.lag.ms=7", Urgency::last_space), Ages{7});
}

TEST(CompactionSchedule, APassSparesAtMostASegmentAndAQuarterOfTheRetention) {
  Topic topic;
  topic.produce(one, {{"a", "1"}});
  topic.run_pass();
  const std::uint64_t before = topic.partition().bytes;
  for (int left = 20; left > 0; --left) topic.produce(one, {{"a", std::string(1000, 'x')}});
  const std::string fifth = std::to_string((topic.partition().bytes - before) / 5);
  const auto first_with = [&](const std::string& policy) {
    topic.set_policy(policy);
    return first_spared(topic.partition(), *topic.state.logs().find("users"), Urgency::usual);
  };
  EXPECT_EQ(first_with("compact"), 1U);
  EXPECT_EQ(first_with("compact\nsegment.bytes=" + fifth), 17U);
  EXPECT_EQ(first_with("compact\nretention.bytes=" + fifth), 1U);
  EXPECT_EQ(first_with("compact,delete\nretention.bytes=" + fifth), 20U);
}

TEST(CompactionThinning, ARebuiltBatchKeepsCodecProducerTimesAndHeaders) {
  using enum records::Compression;
  const std::string value(100'000, 'v');
  for (const auto codec : {none, gzip, snappy, lz4, zstd}) {
    records::BatchBuilder builder;
    for (const int time_ms : {90, 30, 80, 20, 70}) builder.add({"k", value, {{"h", "i"}}, time_ms});
    const Bytes bytes = std::move(builder).finish(
        0, {.compression = codec, .producer_id = 7, .producer_epoch = 2, .base_sequence = INT32_MAX});
    EXPECT_TRUE(records::check_messages(bytes.span(), records::check_batch(bytes.span()).value()));
    const StoredBatch stored{one, 10, 5, true, 0, 0, bytes};
    const records::Unpacked before(bytes, 5);
    const std::array kept{1U, 3U};
    const StoredBatch rebuilt = thin_out(stored, before, kept, limits::mib).value().at(0);
    const records::Unpacked after(rebuilt.bytes, rebuilt.count);
    const records::BatchHeader& header = after.header();
    EXPECT_EQ(std::tuple(rebuilt.offset, rebuilt.count, after.count()), std::tuple(11U, 3U, 2U));
    EXPECT_EQ(std::tuple(header.compression, header.producer_id, header.producer_epoch, header.base_sequence,
                         header.max_time_ms),
              std::tuple(codec, 7, 2, 0, 30));
    EXPECT_TRUE(after.message(0) == before.message(1) && after.message(1) == before.message(3));
    EXPECT_FALSE(records::check_batch(rebuilt.bytes.span())) << "no producer may send gaps";
    EXPECT_EQ(thin_out(stored, before, kept, rebuilt.bytes.size() - 1).value().size(), 2U);
    EXPECT_FALSE(thin_out(stored, before, kept, records::batch_header_bytes));
  }
}

}  // namespace
}  // namespace bellwether::compaction::job_test
