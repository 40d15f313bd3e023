#include "bucket/series_writer.hpp"

namespace bellwether::bucket {
namespace {

constexpr std::size_t probed_objects_max = 16;

std::unexpected<Error> unreadable_log(const std::string& why) {
  return failure(unavailable,
                 "the backup cannot read the log: " + why + "; if that lasts, see the leader's log");
}

std::unexpected<Error> error_of_session(const ErrorAnswer& error) {
  const bool ends_series = error.code == ErrorCode::offset_dropped || error.code == ErrorCode::wrong_cluster;
  return ends_series ? failure(series_ended, error.message) : unreadable_log(error.message);
}

}  // namespace

SeriesWriter::SeriesWriter(const Surroundings& around, std::uint64_t number, const Tip& tip)
    : around_(around), number_(number) {
  push(tip);
}

bool SeriesWriter::is_due(const LogState& state, bool hurries) const {
  if (run_ || !run_began_ms_ || !tip().name.is_restore_point()) return true;
  const std::uint64_t waited_ms = state.steady_ms - *run_began_ms_;
  if (state.decided > tip().name.last) return hurries || waited_ms >= around_.periods.run_every;
  return waited_ms >= around_.periods.hour;
}

Result<void> SeriesWriter::upload(const LogState& state) {
  if (!upload_) {
    if (!run_) run_ = begin_run(state);
    auto next = next_object(*run_);
    if (!next) {
      run_.reset();
      run_began_ms_.reset();
      return std::unexpected(next.error());
    }
    upload_ = *std::move(next);
  }
  const Tip next = upload_->tip;
  around_.findings.with([&](Findings& findings) { findings.own_objects.insert(next.name.id); });
  if (auto stored = put(*upload_); !stored) return stored;
  upload_.reset();
  push(next);
  if (next.name.is_restore_point()) {
    run_.reset();
    has_caught_up_ = around_.member.state().steady_ms - run_began_ms_.value_or(0) < around_.periods.minute;
  }
  return {};
}

// An attempt whose response was lost may have stored the object, and a locked bucket then refuses to overwrite it (OS1).
// Providers refuse in different ways, some by closing the connection. So only the object itself tells.
Result<void> SeriesWriter::put(Upload& upload) {
  const std::string key = around_.folder.key_of(upload.tip.name);
  Result<void> outcome = around_.store.put(key, upload.body);
  if (outcome) return outcome;
  if (!std::exchange(upload.has_failed, true) && outcome.error().code == unavailable) return outcome;
  const auto stored = around_.store.get(key);
  if (!stored) return outcome;
  if (*stored == upload.body.text()) return {};
  // No retry can replace the wrong bytes. A series without objects stays, or a server that answers every request in
  // this way would cause new series without a pause.
  if (outcome.error().code == unavailable || tip().chain.objects == 0) return outcome;
  // A maintenance page in front of the bucket also answers with other bytes, but lists no such key.
  bool is_listed = false;
  if (!around_.store.list(key, [&](const ListedKey&) { is_listed = true; }) || !is_listed) return outcome;
  return failure(series_ended,
                 "the bucket has stored other bytes as " + key + ", and refuses to replace them");
}

Result<void> SeriesWriter::probe() {
  if (tip().chain.objects == 0) return {};
  std::vector<ObjectName> names = unprobed_;
  if (names.front().id != tip().first.id) names.push_back(tip().first);
  for (const ObjectName& name : names) {
    auto found = around_.store.probe(around_.folder.key_of(name));
    if (found) continue;
    if (is_loss(found.error())) found.error().what = around_.folder.describe_loss(name, found.error().code);
    return found;
  }
  unprobed_ = {tip().name};
  return {};
}

// Until now the figures have taken the restore point from which this leader has continued for the whole first run.
void SeriesWriter::set_origin(const ChainOrigin& origin) {
  const auto correct = [&](Tip& known) {
    const ChainFigures own = std::exchange(known.chain, origin.figures);
    known.chain.objects += own.objects - 1;
    known.chain.bytes += own.bytes - own.first_run_bytes;
    known.first = origin.first;
  };
  std::ranges::for_each(tips_, correct);
  correct(point_);
  if (upload_) correct(upload_->tip);
}

// The first tip could be continued when it was chosen, and the base never moves back.
SeriesWriter::Run SeriesWriter::begin_run(const LogState& state) {
  while (tips_.size() > 1 && !can_continue(tip().name, state.base)) tips_.pop_back();
  run_began_ms_ = state.steady_ms;
  return {around_.member.open(tip().name.last, tip().ballot),
          ChainEnd(tip().name, tip().ballot, tip().chain.first_run_bytes > 0), state.now_ms};
}

Result<SeriesWriter::Upload> SeriesWriter::next_object(Run& run) const {
  const ObjectId id = around_.member.new_id();
  BodyWriter body(id);
  const auto has_ended = fill(run, body);
  if (!has_ended) return std::unexpected(has_ended.error());
  // The state is read after the contents, so that the witness and the level cover them.
  const LogState state = around_.member.state();
  if (state.term == 0) return unreadable_log("this member no longer leads");
  const auto sum = around_.member.sum_of(state.decided);
  const ObjectHeader header{state.level, state.is_secured, run.end.ballot(), sum ? state.decided : 0,
                            sum.value_or(0)};
  const ObjectName name{number_, run.end.last(), run.time_ms, *has_ended ? Ending::run : run.end.ending(),
                        id,      tip().name.id};
  Upload next{{name, header.ballot, tip().chain, name.parent == no_parent ? name : tip().first},
              around_.folder.encrypt(name, body.finish(header))};
  next.tip.chain.add(name, next.body.size());
  return next;
}

Result<bool> SeriesWriter::fill(Run& run, BodyWriter& body) const {
  while (body.size() < around_.object_bytes) {
    const Packet packet = run.stream();
    if (const auto* error = std::get_if<ErrorAnswer>(&packet)) return error_of_session(*error);
    if (const auto* answer = std::get_if<BackupAnswer>(&packet)) {
      run.upto = answer->upto;
    } else if (const auto* part = std::get_if<Message>(&packet)) {
      const auto added = run.end.add(*part);
      if (!added)
        return added.error().code == series_ended ? std::unexpected(added.error())
                                                  : unreadable_log(added.error().what);
      body.add(*part);
    } else {
      if (run.end.last() != run.upto || !run.end.end_run())
        return unreadable_log("the run has ended too early");
      return true;
    }
  }
  return false;
}

void SeriesWriter::push(const Tip& tip) {
  if (can_continue(tip.name, 0)) tips_.clear();
  tips_.push_back(tip);
  if (tip.name.is_restore_point()) point_ = tip;
  if (unprobed_.size() == probed_objects_max) unprobed_.erase(unprobed_.begin() + 1);
  if (tip.chain.objects > 0) unprobed_.push_back(tip.name);
}

}  // namespace bellwether::bucket
