#include "api/http/reader_calls.hpp"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/http/log_bodies.hpp"
#include "api/http/log_call.hpp"
#include "api/http/readers_text.hpp"
#include "base/printable.hpp"
#include "base/wall_clock.hpp"
#include "protocol/json_writer.hpp"
#include "service/store_service.hpp"

namespace bellwether::http {
namespace {

using service::StoreService;

Refusal no_such_reader(std::string_view name) {
  return refuse(404, ErrorCode::unknown_type, "there is no group " + printable(name),
                "a group is created by its first commit; GET /v1/groups lists the groups");
}

// ---- showing

// The places come first and the ends of the parts after them, so that no place lies beyond an end that is shown.
void with_readers(const LogCall::Ptr& call, std::function<void(const state::Readers&, ReadersText)> done) {
  auto look = [](const state::Store& store) { return store.readers(); };
  auto found = [call, done = std::move(done)](const tl::expected<state::Readers, ErrorAnswer>& readers) {
    if (!readers) return call->refuse(readers.error());
    done(*readers,
         ReadersText(call->logs(), *call->service().logs(), call->grant(), vocabulary_of(call->request())));
  };
  const auto freshness =
      call->is_local() ? StoreService::Freshness::present : StoreService::Freshness::latest;
  call->service().store()->ask(freshness, call->grant(), access::Right::token, StoreService::glance, look,
                               std::move(found));
}

void begin_to_list_readers(const LogCall::Ptr& call) {
  with_readers(call, [call](const state::Readers& readers, ReadersText text) {
    constexpr std::uint64_t bytes_of_a_line = 128;
    const std::uint64_t lines = readers.size() + readers.place_count();
    const Cost cost{.records = lines + text.parts(), .bytes = lines * bytes_of_a_line};
    call->answer(cost, [readers, text = std::move(text)] { return text.of_all(readers); });
  });
}

void begin_to_show_reader(const LogCall::Ptr& call) {
  const auto name = reader_in_path(call->request());
  if (!name) return call->refuse(name.error());
  with_readers(call, [call, name = *name](const state::Readers& readers, ReadersText text) {
    const state::Reader* reader = readers.find(name);
    if (reader == nullptr) return call->refuse(no_such_reader(name));
    const Cost cost{.records = reader->place_count() + text.parts()};
    auto write = [reader = *reader, text = std::move(text)] { return text.of_one(reader); };
    call->service().workers().run(cost, std::move(write), [call, name](std::optional<std::string> json) {
      json ? call->answer(*std::move(json)) : call->refuse(no_such_reader(name));
    });
  });
}

// ---- changing

struct Moving {
  std::string reader;
  std::string log;
  ReaderMove move;
  std::vector<command::Place> places = {};

  std::uint32_t part_number(std::size_t place) const {
    return move.part.value_or(0) + static_cast<std::uint32_t>(place);
  }
};

FailedOperation failure_of(const Outcome& failed) {
  return failed.failures.empty() ? FailedOperation{} : failed.failures.front();
}

Refusal refusal_of(const FailedOperation& failure, std::string_view reader) {
  if (failure.why == FailedOperation::Why::reader_absent) return no_such_reader(reader);
  if (failure.why == FailedOperation::Why::readers_full) {
    return refuse(507, ErrorCode::store_full, "groups that have members use up all the room for groups",
                  "stop the consumers of a group that is not needed, and remove it");
  }
  return refuse(
      409, ErrorCode::refused,
      "the group " + printable(reader) + " has members, which are clients of Kafka and move it by themselves",
      "stop them first");
}

Refusal would_go_back(const FailedOperation& failure, const Moving& moving) {
  return refuse(409, ErrorCode::refused,
                "the group " + printable(moving.reader) + " is at " + std::to_string(failure.modified) +
                    " in partition " + std::to_string(moving.part_number(failure.operation)) + " of " +
                    moving.log + " already, and stays there",
                "to read messages again, add \"back\":true");
}

std::string json_of_move(const Moving& moving, const Vocabulary& words) {
  JsonWriter out;
  out.open_object().text(words.group, moving.reader).word(words.topic, moving.log).open_list(words.offsets);
  for (std::size_t at = 0; at < moving.places.size(); ++at)
    out.open_object()
        .number(words.partition, moving.part_number(at))
        .number(words.offset, moving.places[at].next)
        .close_object();
  return out.close_list().close_object().take_line();
}

void set_places(const LogCall::Ptr& call, const Moving& moving) {
  auto ran = [call, moving](const tl::expected<Outcome, ErrorAnswer>& outcome) {
    call->resume();
    if (!outcome) return call->refuse(outcome.error());
    if (outcome->verdict == Outcome::Verdict::done)
      return call->answer(json_of_move(moving, vocabulary_of(call->request())));
    const FailedOperation failure = failure_of(*outcome);
    const bool goes_back = failure.why == FailedOperation::Why::behind;
    call->refuse(goes_back ? would_go_back(failure, moving) : refusal_of(failure, moving.reader));
  };
  call->service().store()->run(command::SetPlaces{moving.reader, moving.places, moving.move.back},
                               call->grant(), std::move(ran), {.trace = call->request().trace});
}

void find_places_by_time(const LogCall::Ptr& call, Moving moving) {
  std::vector<service::PartSince> parts;
  for (const command::Place& place : moving.places) parts.push_back({place.part, moving.move.time_ms});
  auto found = [call, moving = std::move(moving)](const auto& times) mutable {
    call->resume();
    if (!times) return call->refuse(times.error());
    for (std::size_t at = 0; at < times->size(); ++at) {
      if ((*times)[at].fault != service::PartFault::none) {
        return call->refuse(refuse(503, ErrorCode::retry, "this member cannot search the topic at the moment",
                                   "try again, or ask another member"));
      }
      moving.places[at].next = (*times)[at].offset;
    }
    set_places(call, moving);
  };
  call->service().logs()->find_times(std::move(parts), call->grant(), std::move(found));
}

std::optional<Refusal> refuse_move(const ReaderMove& move, const state::NamedLog& log) {
  const std::size_t parts = log.parts.size();
  if (move.log_id.value_or(log.id) != log.id) {
    return refuse(404, ErrorCode::no_log,
                  "the topic " + log.name + " was removed, and another one has its name now",
                  "read the new one from its beginning: the offsets of the old one mean nothing there");
  }
  if (move.part && *move.part >= parts) {
    return refuse(404, ErrorCode::no_log,
                  "the topic " + log.name + " has no partition " + std::to_string(*move.part),
                  "its partitions are 0 to " + std::to_string(parts - 1));
  }
  if (move.to == ReaderMove::To::offsets && move.offsets.size() != (move.part ? 1 : parts)) {
    return refuse(
        400, ErrorCode::bad_packet,
        "\"offset\" is not one offset for each partition that is moved; " + log.name + " has " +
            std::to_string(parts),
        R"(name the partition, as in {"partition":0,"offset":18}, or send a list with an offset for each)");
  }
  return std::nullopt;
}

void find_places(const LogCall::Ptr& call, Moving moving) {
  const state::NamedLog* log = call->find_or_refuse(moving.log);
  if (log == nullptr) return;
  const ReaderMove& move = moving.move;
  if (const auto refusal = refuse_move(move, *log)) return call->refuse(*refusal);
  for (std::size_t at = 0; at < (move.part ? 1 : log->parts.size()); ++at) {
    const PartId part = log->parts[moving.part_number(at)];
    const service::PartSpan span =
        call->service().logs()->span(part, call->grant()).value_or(service::PartSpan{});
    const Offset next = move.to == ReaderMove::To::offsets ? move.offsets[at]
                        : move.to == ReaderMove::To::start ? span.first
                                                           : span.stable();
    // Nobody has read so far, and the reader would leave out the messages that are still to come.
    if (next > span.next) {
      return call->refuse(refuse(400, ErrorCode::bad_packet,
                                 std::to_string(next) + " lies beyond the end of partition " +
                                     std::to_string(moving.part_number(at)) + " of " + moving.log +
                                     ", which is " + std::to_string(span.next),
                                 "\"offset\" is the offset of the last message that was handled, plus one"));
    }
    moving.places.push_back({part, next});
  }
  move.to == ReaderMove::To::time ? find_places_by_time(call, std::move(moving)) : set_places(call, moving);
}

void begin_to_move_reader(const LogCall::Ptr& call) {
  const auto reader = reader_in_path(call->request());
  if (!reader) return call->refuse(reader.error());
  const auto log = log_in_path(call->request());
  if (!log) return call->refuse(log.error());
  if (const auto why = service::refuse(call->grant(), service::OfLog{access::Right::read, *log}))
    return call->refuse(*why);
  const auto move = read_reader_move(call->request().body(), wall_clock_ms());
  if (!move) return call->refuse(move.error());
  call->confirm(
      [moving = Moving{*reader, *log, *move}](const LogCall::Ptr& same) { find_places(same, moving); });
}

void begin_to_remove_reader(const LogCall::Ptr& call) {
  const auto name = reader_in_path(call->request());
  if (!name) return call->refuse(name.error());
  // A command for readers raises the level of the cluster, which a reader that is not there is no reason for.
  call->confirm([name = *name](const LogCall::Ptr& same) {
    if (!same->service().logs()->is_prepared()) return same->refuse(no_such_reader(name));
    auto ran = [same, name](const tl::expected<Outcome, ErrorAnswer>& outcome) {
      if (!outcome) return same->refuse(outcome.error());
      if (outcome->verdict == Outcome::Verdict::done) return same->answer("{}\n");
      same->refuse(refusal_of(failure_of(*outcome), name));
    };
    same->service().store()->run(command::RemoveReader{name}, same->grant(), std::move(ran),
                                 {.trace = same->request().trace});
  });
}

}  // namespace

asio::awaitable<Response> list_readers(Request request, Manner& /*manner*/, Exchange& exchange) {
  return LogCall::serve(std::move(request), exchange, begin_to_list_readers);
}

asio::awaitable<Response> show_reader(Request request, Manner& /*manner*/, Exchange& exchange) {
  return LogCall::serve(std::move(request), exchange, begin_to_show_reader);
}

asio::awaitable<Response> move_reader(Request request, Manner& /*manner*/, Exchange& exchange) {
  return LogCall::serve(std::move(request), exchange, begin_to_move_reader);
}

asio::awaitable<Response> remove_reader(Request request, Manner& /*manner*/, Exchange& exchange) {
  return LogCall::serve(std::move(request), exchange, begin_to_remove_reader);
}

}  // namespace bellwether::http
