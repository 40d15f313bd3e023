#include "ctl/topics/topic_writer.hpp"

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>
#include <random>
#include <utility>

#include "base/printable.hpp"
#include "client/group_builder.hpp"
#include "ctl/commands.hpp"
#include "ctl/http_calls.hpp"
#include "protocol/timer_topics.hpp"
#include "protocol/topic_configs.hpp"

namespace bellwether::ctl {
namespace {

constexpr std::size_t open_batch_bytes_max = 256 * limits::kib;
constexpr std::uint64_t messages_between_polls = 1024;

bool needs_own_batch(const records::Message& message) {
  std::size_t bytes = message.key.value_or("").size() + message.value.value_or("").size();
  for (const records::Header& header : message.headers)
    bytes += header.name.size() + header.value.value_or("").size();
  return bytes > open_batch_bytes_max;
}

client::PendingGroup group_of_batch(records::BatchBuilder batch, records::Compression compression) {
  client::PendingGroup group;
  group.count = batch.count();
  group.messages = std::move(batch).finish(0, {.compression = compression});
  group.is_record_batch = true;
  return group;
}

// A message near the limit may have fitted its request only compressed, or without a batch's header. In the latter
// form it gets a new timestamp.
Result<client::PendingGroup> group_of_large(const records::Message& message, records::Compression preferred) {
  for (const records::Compression compression : {preferred, records::Compression::gzip}) {
    records::BatchBuilder batch;
    batch.add(message);
    if (batch.bytes() > records::unpacked_bytes_max) break;
    client::PendingGroup group = group_of_batch(std::move(batch), compression);
    if (group.messages.size() <= limits::client_body_bytes_max) return group;
  }
  if (message.key || !message.headers.empty() || message.value->size() > client::message_bytes_max)
    return failure(std::errc::invalid_argument, "the message is longer than 8 MiB");
  client::GroupBuilder bare;
  bare.add(*message.value);
  client::PendingGroup group;
  group.count = 1;
  group.messages = bare.take();
  return group;
}

void set_topic_configs(const Options& options, const std::string& topic, std::string configs) {
  if (configs.empty()) return;
  nlohmann::json settings;
  for (const auto& [name, value] : list_configs(configs)) settings["configs"][std::string(name)] = value;
  const auto done = ask_about_topic(options, topic,
                                    settings.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
  if (done) return;
  std::ranges::replace(configs, '\n', ' ');
  warn(done.error().what + ". Set these configs again with kafka-configs.sh: " + printable(configs));
}

}  // namespace

TopicWriter::TopicWriter(const Options& options, const std::string& topic, std::size_t partitions)
    : partitions_(partitions) {
  client::AppenderOptions terms;
  if (topic != messages_log_name) terms.log = topic;
  terms.give_up_after = options.timeout;
  terms.ends_when_refused = true;
  terms.seed = std::random_device{}();
  client::Appender::Events events;
  events.on_acknowledged = [this](const client::Acknowledgement& each) {
    if (each.offset) partitions_.at(each.part).end = *each.offset + each.count;
  };
  events.on_warning = warn;
  events.on_failed = [this](const client::AppendFailure& failed) {
    const bool is_late = failed.kind == client::AppendFailure::Kind::timed_out;
    std::string what = is_late ? "no acknowledgement in time" : "";
    what += (is_late && !failed.what.empty() ? ": " : "") + failed.what;
    what += ". " + std::to_string(failed.first_message) + " messages are stored";
    if (failed.in_doubt > 0) what += ", and perhaps " + std::to_string(failed.in_doubt) + " more";
    outcome_ = failure(std::errc::io_error, what);
  };
  appender_ =
      std::make_shared<client::Appender>(io_.get_executor(), client::Members(options.members), terms, events);
  appender_->start();
}

Result<void> TopicWriter::check_size(const records::Message& message) {
  if (!needs_own_batch(message)) return {};
  return group_of_large(message, records::Compression::none).transform([](const client::PendingGroup&) {});
}

Result<void> TopicWriter::add(std::uint32_t partition, const records::Message& message,
                              records::Compression compression) {
  Partition& open = partitions_.at(partition);
  const bool is_large = needs_own_batch(message);
  if (is_large || compression != open.compression || open.batch.bytes() >= open_batch_bytes_max)
    send_batch(partition);
  if (is_large) {
    auto group = group_of_large(message, compression);
    if (!group) return std::unexpected(std::move(group.error()));
    send(partition, *std::move(group));
  } else {
    open.compression = compression;
    open.batch.add(message);
  }
  if (++added_ % messages_between_polls == 0) io_.poll();
  return outcome_;
}

Result<void> TopicWriter::flush() {
  for (std::uint32_t partition = 0; partition < partitions_.size(); ++partition) send_batch(partition);
  while (outcome_ && appender_->unacknowledged() > 0) io_.run_one();
  return outcome_;
}

void TopicWriter::send_batch(std::uint32_t partition) {
  Partition& open = partitions_[partition];
  if (open.batch.count() > 0)
    send(partition, group_of_batch(std::exchange(open.batch, records::BatchBuilder()), open.compression));
}

void TopicWriter::send(std::uint32_t partition, client::PendingGroup group) {
  while (outcome_ && !appender_->outbox().has_room_for(group.messages.size())) io_.run_one();
  if (!outcome_) return;
  group.part = partition;
  group.since = std::chrono::steady_clock::now();
  appender_->append_group(std::move(group));
  io_.poll();
}

void set_configs_of_copy(const Options& options, const std::string& topic, std::string configs) {
  // The copy may have timers that have fired since, so only the operator enables them (TM8).
  const bool had_timers = enables_timers(configs);
  set_topic_configs(options, topic, edit_configs(configs, config_edit(timers_config, std::nullopt)));
  if (had_timers && !target_of_timers(topic).empty())
    warn(
        "the timers are off, since some may have fired or been cancelled after the copy was made. To let all "
        "of them fire:\n"
        "  bellwetherctl topic " +
        topic + " --config " + std::string(timers_config) + "=true");
}

}  // namespace bellwether::ctl
