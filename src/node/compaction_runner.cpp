#include "node/compaction_runner.hpp"

#include <algorithm>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <variant>
#include <vector>

#include "base/step_name.hpp"
#include "compaction/job.hpp"
#include "compaction/schedule.hpp"
#include "node/report/log.hpp"
#include "storage/format/segment_format.hpp"

namespace bellwether::node {

// Exactly one callback is pending at any time. After look(), find_ends() and begin_passes(), a job goes round through
// append(), read() and work(), until end_job() leads to the next look().
class CompactionRunner::Impl : public std::enable_shared_from_this<Impl> {
 public:
  Impl(asio::io_context& io, service::TopicService& topics, Engine& engine,
       std::function<bool()> is_a_disk_filling)
      : io_(io),
        topics_(topics),
        engine_(engine),
        is_a_disk_filling_(std::move(is_a_disk_filling)),
        timer_(io),
        thread_(io, 1) {}

  void look_later() { after(looks_every, &Impl::look); }
  void note_compacted_topics();
  void on_decided(const Entry& entry);
  std::size_t overdue_passes() const { return failed_.size(); }
  PurgeAnswer purge(Index index);

 private:
  using Clock = std::chrono::steady_clock;
  // Each list names a partition at most once, as find_times() requires.
  using Searches = std::vector<std::vector<service::TimeLookup>>;

  static constexpr std::chrono::milliseconds looks_every{500};
  static constexpr std::chrono::seconds retries_after{30};
  static constexpr std::size_t job_partitions_max = 1024;
  static constexpr std::size_t entries_at_once_max = 128;
  // Each pass uses up one of 2^32 ids, which last for over 30 years at this average rate.
  static constexpr Clock::duration time_per_pass = std::chrono::milliseconds(250);
  static constexpr Clock::rep saved_passes_max = limits::parts_max;
  // Copies take at most 32 MiB/s plus four times the producers' rate (RT21).
  static constexpr std::chrono::nanoseconds time_per_byte{30};
  static constexpr std::size_t copied_per_produced = 4;

  template <typename Function>
  auto while_alive(Function function) {
    return [weak = weak_from_this(), function = std::move(function)](auto&&... result) {
      const auto self = weak.lock();
      if (!self) return;
      self->name_.begin();
      function(std::forward<decltype(result)>(result)...);
    };
  }
  void after(Clock::duration pause, void (Impl::*step)()) {
    timer_.expires_after(pause);
    timer_.async_wait(while_alive([this, step](const std::error_code&) { (this->*step)(); }));
  }

  // A search may need the disk, so it is repeated only twenty times within the age that it looks for.
  static Clock::time_point next_search(std::uint64_t age_ms) {
    return Clock::now() +
           std::min<std::chrono::milliseconds>(std::chrono::milliseconds(age_ms / 20), retries_after);
  }

  const replication::Replica& replica() const { return engine_.replica(); }
  bool still_leads() const { return replica().is_established() && replica().promised() == ballot_; }
  const state::Topic& topic_of(const state::Partition& of) const { return *topics_.logs().find(of.topic_id); }
  Offset first_kept(PartitionId id) const { return topics_.span(id, service::own_work).value().first; }
  bool has_dropped(const state::Partition& partition) const {
    return first_kept(partition.id) > partition.first;
  }

  void trim_to_dropped(TopicId topic_id);
  compaction::Urgency urgency_of(PartitionId id) const;
  void end_purge_of(PartitionId id);
  void look();
  std::vector<const state::Partition*> choose_partitions();
  void find_ends(std::map<PartitionId, Offset> ends, Searches searches);
  void begin_passes(const std::map<PartitionId, Offset>& ends);
  void append();
  void read();
  void work(const std::vector<service::ReadPosition>& from, service::ReadResult read);
  void log_finished_passes();
  void end_job();
  void fail(PartitionId id, const std::string& reason);

  asio::io_context& io_;
  service::TopicService& topics_;
  Engine& engine_;
  const std::function<bool()> is_a_disk_filling_;
  // The last look has got this result from that function.
  bool is_filling_ = false;
  // The last look has found a topic that is refused for its share of the disk.
  bool is_disk_share_used_up_ = false;
  const StepName name_{"compaction"};
  asio::steady_timer timer_;
  std::unordered_set<TopicId> compacted_;
  std::unordered_set<PartitionId> failed_;
  std::unordered_map<PartitionId, Clock::time_point> resting_until_;
  // Until then a partition is chosen only if it is due without the messages that a pass may spare.
  std::unordered_map<PartitionId, Clock::time_point> aging_until_;
  // The passes that were begun have used up the time until this moment.
  Clock::time_point passes_paid_until_ = Clock::time_point::min();
  Clock::time_point copies_at_;
  Clock::time_point warns_at_;
  Clock::time_point logs_passes_at_;
  std::size_t produced_bytes_ = 0;

  Ballot ballot_;
  std::vector<PartitionId> partitions_;
  std::shared_ptr<compaction::Job> job_;
  std::deque<PassEntry> entries_;
  // These partitions are still to be compacted up to these offsets, and these topics could not be.
  Index purge_ = 0;
  std::unordered_map<PartitionId, Offset> purge_ends_;
  std::set<std::string> unpurged_;
  // The running job has begun passes for the purge in these partitions, which had these copies before.
  std::vector<std::pair<PartitionId, PartitionId>> purging_;
  Workers thread_;
};

void CompactionRunner::Impl::note_compacted_topics() {
  compacted_.clear();
  for (const auto& [name, topic] : topics_.logs().all()) {
    if (topic.policy.compacts) compacted_.insert(topic.id);
  }
}

void CompactionRunner::Impl::on_decided(const Entry& entry) {
  if (const auto* batch = std::get_if<Batch>(&entry.content)) {
    if (!batch->step) produced_bytes_ += entry.encoded_bytes;
  } else if (const auto* removal = std::get_if<RemoveLog>(&entry.content)) {
    compacted_.erase(removal->id);
  } else if (const auto* change = std::get_if<SetLog>(&entry.content)) {
    const state::Topic* topic = topics_.logs().find(change->name);
    if (topic == nullptr) return;
    for (const PartitionId id : topic->partitions) {
      resting_until_.erase(id);
      aging_until_.erase(id);
    }
    if (!topic->policy.compacts) return void(compacted_.erase(topic->id));
    const bool is_own = replica().is_established() && entry.ballot == replica().promised();
    if (compacted_.insert(topic->id).second && is_own)
      asio::post(io_, while_alive([this, id = topic->id] { trim_to_dropped(id); }));
  }
}

// A pass needs all offsets of its partition, so a topic that begins to compact gives up those that the leader's
// retention flags have dropped (RT14).
void CompactionRunner::Impl::trim_to_dropped(TopicId topic_id) {
  const state::Topic* topic = topics_.logs().find(topic_id);
  const auto lacks_some = [this](PartitionId id) { return has_dropped(*topics_.logs().find(id)); };
  if (topic == nullptr || std::ranges::none_of(topic->partitions, lacks_some)) return;
  ChangeTopicRequest trim{.action = ChangeTopicRequest::Action::trim, .log = topic->name, .id = topic_id};
  for (const PartitionId id : topic->partitions) trim.firsts.push_back(first_kept(id));
  topics_.change(std::move(trim), service::own_work, [](const auto&) {});
}

PurgeAnswer CompactionRunner::Impl::purge(Index index) {
  if (index > std::exchange(purge_, std::max(purge_, index))) {
    unpurged_.clear();
    purging_.clear();
    resting_until_.clear();
    for (const auto& [name, topic] : topics_.logs().all()) {
      if (!topic.policy.compacts) continue;
      for (const PartitionId id : topic.partitions) purge_ends_[id] = topics_.logs().find(id)->next;
    }
  }
  PurgeAnswer answer{purge_ends_.empty(), replica().decided(), purge_ends_.size()};
  if (!unpurged_.empty()) answer.problem = *unpurged_.begin();
  if (unpurged_.size() > 1) answer.problem += " and " + std::to_string(unpurged_.size() - 1) + " more";
  return answer;
}

compaction::Urgency CompactionRunner::Impl::urgency_of(PartitionId id) const {
  if (purge_ends_.contains(id)) return compaction::Urgency::purge;
  // A refused topic cannot grow until a usual pass is due, so it would stay refused for days (SH4). The space
  // that it lacks on the disk may be held by any compacted topic.
  const state::Partition* partition = topics_.logs().find(id);
  if (topics_.is_out_of_space() || is_disk_share_used_up_ ||
      (partition != nullptr && topics_.refuses_share_of(partition->topic_id)))
    return compaction::Urgency::full_disk;
  return is_filling_ ? compaction::Urgency::last_space : compaction::Urgency::usual;
}

void CompactionRunner::Impl::end_purge_of(PartitionId id) {
  const auto wanted = purge_ends_.extract(id);
  const state::Partition* partition = topics_.logs().find(id);
  if (!wanted || partition == nullptr) return;
  const Offset compacted = std::max(partition->first, partition->old_copy.end);
  if (compacted < wanted.mapped() && partition->gaps.count(compacted, wanted.mapped()) > 0)
    unpurged_.insert(topic_of(*partition).name);
}

void CompactionRunner::Impl::look() {
  const std::uint64_t now_ms = replica().agreed_ms();
  std::erase_if(purge_ends_, [this](const auto& wanted) {
    const state::Partition* partition = topics_.logs().find(wanted.first);
    return partition == nullptr || !compacted_.contains(partition->topic_id);
  });
  if (compacted_.empty() || !topics_.leadership().is_here() || now_ms == 0) {
    failed_.clear();
    resting_until_.clear();
    aging_until_.clear();
    return look_later();
  }
  ballot_ = replica().promised();
  is_filling_ = is_a_disk_filling_();
  is_disk_share_used_up_ =
      std::ranges::contains(replica().used_up_shares(), UsedUpShare::Of::disk, &UsedUpShare::of);
  std::map<PartitionId, Offset> ends;
  Searches searches;
  for (const state::Partition* partition : choose_partitions()) {
    const state::Topic& topic = topic_of(*partition);
    ends[partition->id] = partition->next;
    const auto wanted = compaction::end_searches(*partition, topic, now_ms, urgency_of(partition->id));
    if (wanted.empty()) continue;
    resting_until_[partition->id] = next_search(topic.policy.compact_after_ms);
    aging_until_[partition->id] = next_search(compaction::spared_ms(topic.policy));
    searches.resize(std::max(searches.size(), wanted.size()));
    for (std::size_t at = 0; at < wanted.size(); ++at)
      searches[at].push_back({partition->id, wanted[at].since_ms, wanted[at].from});
  }
  find_ends(std::move(ends), std::move(searches));
}

// Lowers the ends to the offsets that the searches find.
void CompactionRunner::Impl::find_ends(std::map<PartitionId, Offset> ends, Searches searches) {
  if (searches.empty()) return begin_passes(ends);
  const std::vector<service::TimeLookup> young = std::move(searches.back());
  searches.pop_back();
  auto on_times = [this, ends = std::move(ends), searches = std::move(searches), young,
                   purge = purge_](const auto& times) {
    // A purge that has begun meanwhile must not take the spared messages for ones that it cannot compact.
    if (!times || purge != purge_) return look_later();
    auto lowered = ends;
    for (std::size_t at = 0; at < young.size(); ++at) {
      const PartitionId id = young[at].partition;
      const service::OffsetAndTime& time = (*times)[at];
      if (time.error == service::ReadError::unreadable) fail(id, "the leader cannot read it");
      if (time.error != service::ReadError::none) lowered.erase(id);
      if (const auto end = lowered.find(id); end != lowered.end())
        end->second = std::min(end->second, time.offset);
    }
    find_ends(std::move(lowered), searches);
  };
  topics_.find_times(young, service::own_work, while_alive(std::move(on_times)));
}

// Returns partitions that are due if no message is too young. Those that have waited longest go first.
std::vector<const state::Partition*> CompactionRunner::Impl::choose_partitions() {
  const Clock::time_point now = Clock::now();
  const std::uint64_t now_ms = replica().agreed_ms();
  const state::Topics& topics = topics_.logs();
  const auto is_due = [&](const state::Partition& partition, const TopicPolicy& policy) {
    return compaction::is_due(partition, policy, partition.next, now_ms, urgency_of(partition.id));
  };
  const auto is_aging = [&](const state::Partition& partition, const state::Topic& topic) {
    if (!aging_until_.contains(partition.id)) return false;
    const compaction::Urgency urgency = urgency_of(partition.id);
    return !compaction::is_due(partition, topic.policy, compaction::first_spared(partition, topic, urgency),
                               now_ms, urgency);
  };
  for (auto* pauses : {&resting_until_, &aging_until_})
    std::erase_if(*pauses, [now](const auto& pause) { return pause.second <= now; });
  std::erase_if(failed_, [&](PartitionId id) {
    const state::Partition* partition = topics.find(id);
    return partition == nullptr || !is_due(*partition, topic_of(*partition).policy);
  });
  std::vector<const state::Partition*> due;
  for (const auto& [name, topic] : topics.all()) {
    if (!topic.policy.compacts) continue;
    for (const PartitionId id : topic.partitions) {
      const state::Partition* partition = topics.find(id);
      const bool needs_pass = is_due(*partition, topic.policy);
      if (!needs_pass) end_purge_of(id);
      if (needs_pass && !resting_until_.contains(id) && !is_aging(*partition, topic))
        due.push_back(partition);
    }
  }
  passes_paid_until_ = std::max(passes_paid_until_, now - saved_passes_max * time_per_pass);
  const auto affordable = static_cast<std::size_t>((now - passes_paid_until_) / time_per_pass);
  const auto end =
      due.begin() + static_cast<std::ptrdiff_t>(std::min({due.size(), affordable, job_partitions_max}));
  std::ranges::nth_element(due, end, {}, [](const state::Partition* partition) {
    return std::pair(partition->passed_ms, partition->id);
  });
  due.erase(end, due.end());
  return due;
}

void CompactionRunner::Impl::begin_passes(const std::map<PartitionId, Offset>& ends) {
  const std::uint64_t now_ms = replica().agreed_ms();
  for (const auto& [id, end] : ends) {
    const state::Partition* partition = topics_.logs().find(id);
    failed_.erase(id);
    if (partition == nullptr ||
        !compaction::is_due(*partition, topic_of(*partition).policy, end, now_ms, urgency_of(id))) {
      end_purge_of(id);
      continue;
    }
    if (replica().lacks_kept_space()) {
      fail(id, "the disk is full; trim a topic or add space");
    } else if (has_dropped(*partition)) {
      fail(id, "the leader's retention flags have dropped the offsets before " +
                   std::to_string(first_kept(id)) +
                   "; trim the partition to that offset (DeleteRecords needs the cleanup compact,delete), or "
                   "let a member lead that has them");
    } else {
      partitions_.push_back(id);
      if (partition->new_copy.exists()) continue;
      entries_.push_back(compaction::begin_pass(*partition, end, now_ms));
      passes_paid_until_ += time_per_pass;
      if (purge_ends_.contains(id)) purging_.emplace_back(id, partition->old_copy.id);
    }
  }
  partitions_.empty() ? look_later() : after({}, &Impl::append);
}

void CompactionRunner::Impl::append() {
  if (!still_leads()) return end_job();
  if (entries_.empty()) return read();
  const Clock::time_point now = Clock::now();
  if (now < copies_at_) return after(copies_at_ - now, &Impl::append);
  std::size_t bytes = 0;
  auto end = entries_.begin();
  for (std::size_t left = entries_at_once_max; left > 0 && end != entries_.end() && bytes < limits::mib;
       --left, ++end) {
    bytes += messages_position(end->batch);
    for (const Bytes& chunk : end->messages) bytes += chunk.size();
  }
  if (!topics_.has_capacity_for(bytes))
    return topics_.wait_for_capacity(bytes, while_alive([this] { append(); }),
                                     [weak = weak_from_this()] { return weak.expired(); });
  const std::size_t earned = std::min(bytes, copied_per_produced * std::exchange(produced_bytes_, 0));
  copies_at_ = now + static_cast<Clock::rep>(bytes - earned) * time_per_byte;
  std::vector<PassEntry> some(std::make_move_iterator(entries_.begin()), std::make_move_iterator(end));
  entries_.erase(entries_.begin(), end);
  Asker asker;
  asker.callback = while_alive([this](const replication::Answer& answer) {
    after({}, std::holds_alternative<replication::AdminDone>(answer) ? &Impl::append : &Impl::end_job);
  });
  engine_.copy(std::move(asker), std::move(some), bytes);
}

void CompactionRunner::Impl::read() {
  if (!job_)
    job_ = std::make_shared<compaction::Job>(replica().decided_state(), partitions_,
                                             compaction::JobOptions{.seed = storage::random_bits()});
  for (const auto& [id, reason] : job_->take_failures()) fail(id, reason);
  std::vector<service::ReadPosition> from;
  for (const auto& [id, offset] : job_->wants(topics_.logs())) from.push_back({id, offset});
  if (job_->is_done()) {
    log_finished_passes();
    return end_job();
  }
  topics_.read(from, {}, service::own_work,
               while_alive([this, from](auto read) { read ? work(from, *std::move(read)) : end_job(); }));
}

void CompactionRunner::Impl::work(const std::vector<service::ReadPosition>& from, service::ReadResult read) {
  std::vector<compaction::Job::Position> nexts;
  for (std::size_t at = 0; at < from.size(); ++at) {
    const PartitionId id = from[at].partition;
    const service::ReadError error = read.partitions[at].error;
    if (error == service::ReadError::none) nexts.push_back({id, read.partitions[at].next});
    if (error == service::ReadError::unreadable) job_->give_up(id, read.damage);
    // After a trim the job goes on at the new first offset.
    if (error == service::ReadError::dropped && has_dropped(*topics_.logs().find(id)))
      job_->give_up(id, "the leader's retention flags have dropped some of it");
  }
  auto take = [job = job_, read = std::move(read), nexts = std::move(nexts), now_ms = replica().agreed_ms()] {
    return job->take(read.batches, nexts, now_ms);
  };
  thread_.put_aside(std::move(take), while_alive([this](std::vector<PassEntry> entries) {
                      std::ranges::move(entries, std::back_inserter(entries_));
                      after({}, &Impl::append);
                    }));
}

// A busy topic is compacted every few seconds, so at most one job a minute is logged.
void CompactionRunner::Impl::log_finished_passes() {
  const state::Topics& topics = topics_.logs();
  std::erase_if(partitions_,
                [&](PartitionId id) { return failed_.contains(id) || topics.find(id) == nullptr; });
  if (partitions_.empty() || Clock::now() < logs_passes_at_) return;
  logs_passes_at_ = Clock::now() + std::chrono::minutes(1);
  const state::Partition& partition = *topics.find(partitions_.front());
  const std::size_t more = partitions_.size() - 1;
  log::info("compacted partition " + std::to_string(partition.number) + " of " + topic_of(partition).name +
            (more > 0 ? ", and " + std::to_string(more) + " more" : ""));
}

// Freeing the key map would hold up the I/O thread.
void CompactionRunner::Impl::end_job() {
  for (const auto& [id, former_copy] : std::exchange(purging_, {})) {
    const state::Partition* partition = topics_.logs().find(id);
    if (partition != nullptr && partition->old_copy.id != former_copy) end_purge_of(id);
  }
  partitions_.clear();
  entries_.clear();
  auto destroy = [job = std::exchange(job_, nullptr)]() mutable { return job.reset(), true; };
  thread_.put_aside(std::move(destroy), while_alive([this](bool) { look_later(); }));
}

void CompactionRunner::Impl::fail(PartitionId id, const std::string& reason) {
  const state::Partition* partition = topics_.logs().find(id);
  if (partition == nullptr) return;
  const Clock::time_point now = Clock::now();
  failed_.insert(id);
  end_purge_of(id);
  resting_until_[id] = now + retries_after;
  if (now < warns_at_) return;
  warns_at_ = now + 10 * retries_after;
  log::warn("partition " + std::to_string(partition->number) + " of " + topic_of(*partition).name +
            " cannot be compacted: " + reason);
}

CompactionRunner::CompactionRunner(asio::io_context& io, service::TopicService& topics, Engine& engine,
                                   std::function<bool()> is_a_disk_filling)
    : impl_(std::make_shared<Impl>(io, topics, engine, std::move(is_a_disk_filling))) {
  impl_->note_compacted_topics();
  impl_->look_later();
}

void CompactionRunner::on_decided(const Entry& entry) { impl_->on_decided(entry); }
void CompactionRunner::on_installed() { impl_->note_compacted_topics(); }
PurgeAnswer CompactionRunner::purge(Index index) { return impl_->purge(index); }
std::size_t CompactionRunner::overdue_passes() const { return impl_->overdue_passes(); }

}  // namespace bellwether::node
