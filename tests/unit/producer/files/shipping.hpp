// A shipper over files in memory, with a cluster that stores each number of a producer once. The test moves packets and answers,
// lets the state fail to be written, and kills the shipper at any call that it makes.
#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/little_endian.hpp"
#include "memory_files.hpp"
#include "producer/files/shipper.hpp"

namespace bellwether::producer::files {

struct Killed {};

class Shipping : public StateStore, public Outlet {
 public:
  // ---- the cluster
  std::vector<std::string> log;
  std::uint32_t partitions = 1;
  // The partition and the key of each line in `log`.
  std::vector<std::uint32_t> stored_in;
  std::vector<std::string> keys;
  void forget_producers() { producers_.clear(); }
  // From a backup that has so many groups of each producer, as the cluster says from then on.
  void restore(Sequence groups) {
    for (auto& [id, last] : producers_) last = std::min(last, groups);
    is_restored_ = true;
  }

  // ---- what the test sets
  MemoryFiles files;
  ShipperOptions options;
  std::string state;  // on the disk
  std::size_t state_bytes_written = 0;
  bool is_disk_full = false;
  std::optional<int> calls_until_kill;
  bool packets_outlive_a_start = true;  // those of a killed shipper may arrive when the next one is at work
  std::vector<std::string> said;
  std::optional<Error> error;

  Shipping() {
    options.limits = {64, 200};
    files.on_access = [this] { call(); };
  }

  void start() {
    const Result<State> known = state.empty() ? State() : parse_state(state);
    if (!known) throw std::runtime_error(known.error().what);
    shipper_.emplace(files, *this, *this, options, *known,
                     [this](const std::string& text) { said.push_back(text); });
    producer_ = known->producer;
    is_registering_ = true;
    in_doubt_ = known->groups.size();
  }
  void kill() {
    shipper_.reset();
    window_.clear();
  }
  bool is_running() const { return shipper_.has_value(); }
  Shipper& shipper() { return *shipper_; }

  // One turn of the shipper. False: it was killed.
  bool step(std::chrono::milliseconds passed = std::chrono::milliseconds(100)) {
    now_ += passed;
    try {
      if (!shipper_) start();
      shipper_->look(now_);
      const Result<bool> worked = shipper_->work(now_);
      if (!worked) error = worked.error();
      return true;
    } catch (const Killed&) {
      calls_until_kill.reset();
      kill();
      return false;
    }
  }

  // The cluster takes the oldest packet, whether its sender lives or not.
  void deliver_one() {
    if (packets_.empty()) return;
    const Packet packet = std::move(packets_.front());
    packets_.pop_front();
    const auto producer = producers_.find(packet.producer);
    if (producer == producers_.end() || packet.sequence != producer->second + 1) return;
    producer->second += 1;
    for (const std::string& line : packet.lines) log.push_back(line);
    const std::uint32_t partition =
        packet.hash.value_or(static_cast<std::uint32_t>(packet.sequence)) % partitions;
    placed_[{packet.producer, packet.sequence}] = partition;
    stored_in.resize(log.size(), partition);
    keys.resize(log.size(), packet.key);
  }
  bool has_packets() const { return !packets_.empty(); }
  void lose_packets() { packets_.clear(); }
  // The appender's part: registers, sends again what has no answer, takes answers.
  void answer() {
    if (!shipper_) return;
    if (is_registering_) return register_producer();
    while (!window_.empty() && is_stored(window_.front())) {
      shipper_->on_acknowledged(placed_.at({window_.front().producer, window_.front().sequence}));
      window_.pop_front();
    }
    if (packets_.empty()) packets_.insert(packets_.end(), window_.begin(), window_.end());
  }
  void settle() {
    calls_until_kill.reset();
    is_disk_full = false;
    for (int turn = 0; turn < 400 && !error; ++turn) {
      step(std::chrono::milliseconds(turn < 300 ? 100 : 3000));
      answer();
      while (!packets_.empty()) deliver_one();
      answer();
    }
  }

  // ---- StateStore
  Result<std::string> load() override { return state; }
  Result<void> save(const std::string& text) override {
    call();
    if (is_disk_full) return failure(std::errc::no_space_on_device, "no space left on device");
    state = text;
    state_bytes_written += text.size();
    call();
    return {};
  }
  Result<void> append(const std::string& text) override {
    state += text.substr(0, text.size() / 2);
    call();
    if (is_disk_full) return failure(std::errc::no_space_on_device, "no space left on device");
    state += text.substr(text.size() / 2);
    state_bytes_written += text.size();
    check_updates();
    call();
    return {};
  }

  // ---- Outlet
  void send(client::PendingGroup group) override {
    call();
    Packet packet{producer_, next_++, {}, group.hash, group.key.value_or("")};
    const Bytes& body = group.messages;
    for (std::size_t at = 0; at < body.size();) {
      const auto bytes = load_little_endian<std::uint32_t>(body.data() + at);
      packet.lines.emplace_back(body.slice(at + client::length_prefix_bytes, bytes).text());
      at += client::length_prefix_bytes + bytes;
    }
    window_.push_back(packet);
    packets_.push_back(std::move(packet));
  }
  void go_on(ProducerId) override { call(); }
  void register_anew() override {
    call();
    producer_ = no_producer;
    is_registering_ = true;
  }

 private:
  struct Packet {
    ProducerId producer;
    Sequence sequence;
    std::vector<std::string> lines;
    std::optional<std::uint32_t> hash;
    std::string key;
  };

  void call() {
    if (calls_until_kill && --*calls_until_kill <= 0) throw Killed();
  }
  // A save visits only the logs that were touched, so a change without a touch would be missing in the updates.
  void check_updates() {
    State whole;
    shipper_->catalogue().fill_in(whole);
    State updated = parse_state(state).value();
    for (State* each : {&whole, &updated}) std::ranges::stable_sort(each->files, {}, &FileRecord::log);
    const auto text_of = [](const State& each) {
      State only_files;
      only_files.files = each.files;
      return to_text(only_files);
    };
    if (whole.files != updated.files && text_of(whole) != text_of(updated))
      error = Error{std::make_error_code(std::errc::bad_message),
                    "the updates lack a change:\n" + text_of(whole)};
  }
  bool is_stored(const Packet& packet) const {
    const auto producer = producers_.find(packet.producer);
    return producer != producers_.end() && producer->second >= packet.sequence;
  }
  void register_producer() {
    is_registering_ = false;
    while (!packets_outlive_a_start && !packets_.empty()) deliver_one();
    client::Registration registration;
    registration.cluster = "test";
    registration.is_new = !producers_.contains(producer_);
    if (registration.is_new && producer_ != no_producer && in_doubt_ > 0) {
      error = Error{std::make_error_code(std::errc::timed_out), "forgotten"};
      return;
    }
    if (registration.is_new) {
      producer_ = ProducerId(++last_producer_);
      producers_[producer_] = 0;
    }
    next_ = registration.next = producers_[producer_] + 1;
    registration.producer = producer_;
    registration.was_restored = is_restored_ && !registration.is_new;
    shipper_->on_registered(registration);
  }

  std::map<ProducerId, Sequence> producers_;
  std::map<std::pair<ProducerId, Sequence>, std::uint32_t> placed_;
  std::uint64_t last_producer_ = 0;
  std::deque<Packet> packets_;  // on their way; they outlive their sender
  std::deque<Packet> window_;   // without an answer
  ProducerId producer_ = no_producer;
  Sequence next_ = 1;
  bool is_registering_ = false;
  bool is_restored_ = false;
  std::size_t in_doubt_ = 0;
  TimePoint now_{};
  std::optional<Shipper> shipper_;
};

}  // namespace bellwether::producer::files
