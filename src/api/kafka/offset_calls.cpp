// The offsets of Kafka's groups are the places of readers (LG9).
#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <utility>
#include <variant>

#include "api/kafka/cluster_view.hpp"
#include "api/kafka/group_calls.hpp"
#include "api/kafka/group_limits.hpp"
#include "api/kafka/offset_messages.hpp"
#include "api/kafka/special_offsets.hpp"
#include "protocol/limits.hpp"
#include "service/log_service.hpp"
#include "service/part_service.hpp"
#include "service/store_service.hpp"

namespace bellwether::kafka {
namespace {

bool may_read_log(const service::GrantPtr& grant, std::string_view name) {
  return !grant || (!name.empty() && grant->may_use_log(access::Right::read, name));
}

template <typename Part>
std::size_t count_parts(const std::vector<PartsOfLog<Part>>& logs) {
  std::size_t count = 0;
  for (const auto& log : logs) count += log.parts.size();
  return count;
}

// ---- what OffsetCommit and OffsetDelete have in common

// Such a request names more than a cluster has.
template <typename Part>
bool names_too_much(const std::vector<PartsOfLog<Part>>& logs) {
  return logs.size() > bellwether::limits::logs_max + 1 ||
         count_parts(logs) > bellwether::limits::parts_max + 1;
}

// Returns a code for each part of the request. `take(log's name, part, id)` gives it for those that are there and may be read.
template <typename Part, typename Take>
CodesOfParts judge_parts(const Call& call, const std::vector<PartsOfLog<Part>>& logs, const Take& take) {
  CodesOfParts codes;
  for (const auto& [name, parts] : logs) {
    const bool may_read = may_read_log(call.grant(), name);
    const state::NamedLog* log = call.service().logs()->logs().find(name);
    auto& judged = codes.emplace_back(PartsOfLog<CodeOfPart>{name}).parts;
    for (const Part& part : parts) {
      const auto id = part_of(log, part.index);
      judged.push_back({part.index, !may_read ? Code::topic_authorization_failed
                                    : !id     ? Code::unknown_topic_or_partition
                                              : take(name, part, *id)});
    }
  }
  return codes;
}

// That a log is not there is said only once a majority has confirmed this member's table (KA11). `go_on` gets Code::none, or why
// nothing can be said.
template <typename Part>
void know_parts(const CallPtr& call, const std::vector<PartsOfLog<Part>>& logs,
                std::function<void(Code)> go_on) {
  service::LogService& service = *call->service().logs();
  const auto is_known = [&](const PartsOfLog<Part>& asked) {
    const state::NamedLog* log = service.logs().find(asked.name);
    return std::ranges::all_of(asked.parts,
                               [&](const Part& part) { return part_of(log, part.index).has_value(); });
  };
  if (std::ranges::all_of(logs, is_known)) return go_on(Code::none);
  service.confirm([go_on = std::move(go_on), step = StepName::current()](const Packet& answer) {
    step.begin();
    go_on(std::holds_alternative<Done>(answer) ? Code::none : Code::not_coordinator);
  });
}

using OnRemoved = std::function<void(const tl::expected<Outcome, ErrorAnswer>&)>;

// The store forgets a reader with its last offset unless the reader has an agreement, but Kafka keeps a group until it is deleted.
// So a group that has never had members gets an empty agreement first. If that fails, the removal still tells what matters.
void remove_offsets(const CallPtr& call, command::RemovePlaces removal, bool needs_agreement,
                    OnRemoved done) {
  service::StoreService& store = *call->service().store();
  if (!needs_agreement) return store.run(removal, call->grant(), std::move(done));
  const command::SetAgreement keeping{.reader = removal.reader, .terms = {0, removal.terms.epoch}};
  store.run(keeping, service::own_work,
            [call, removal = std::move(removal), done = std::move(done)](const auto&) {
              call->service().store()->run(removal, call->grant(), done);
            });
}

bool lacks_agreement(const state::Reader* reader) { return reader != nullptr && !reader->agreement(); }

// ---- OffsetCommit

using CommitPtr = std::shared_ptr<const OffsetCommitRequest>;

// The parts that were fit to be stored get the code.
void answer_commit(const CallPtr& call, CodesOfParts logs, Code code) {
  for (auto& log : logs) {
    for (CodeOfPart& part : log.parts) part.code = part.code == Code::none ? code : part.code;
  }
  const Cost cost{.records = logs.size() + count_parts(logs), .bytes = call->request_bytes()};
  call->answer(OffsetCommitAnswer{std::move(logs)}, cost);
}

void refuse_commit(const CallPtr& call, const CommitPtr& request, Code code) {
  auto refusal = [request, code, version = call->version()] {
    OffsetCommitAnswer answer;
    for (const auto& [name, parts] : request->logs) {
      auto& refused = answer.logs.emplace_back(PartsOfLog<CodeOfPart>{name}).parts;
      for (const auto& part : parts) refused.push_back({part.index, code});
    }
    return encode(answer, version);
  };
  call->service().workers().run(
      {.records = request->logs.size() + count_parts(request->logs), .bytes = call->request_bytes()},
      std::move(refusal), [call](Encoded answer) { call->send(std::move(answer)); }, call->requester());
}

Code code_of_commit(const tl::expected<Outcome, ErrorAnswer>& outcome) {
  using Why = FailedOperation::Why;
  if (!outcome) return group_code_of(outcome.error());
  if (outcome->failures.empty()) return Code::none;
  switch (outcome->failures.front().why) {
    case Why::reader_absent:
      return Code::none;
    case Why::has_members:
      return Code::unknown_member_id;
    case Why::other_generation:
      return Code::illegal_generation;
    case Why::readers_full:
      return Code::invalid_commit_offset_size;
    default:
      return Code::not_coordinator;
  }
}

// Readers by HTTP know no special offsets, and go on at the oldest message as they do without a committed offset.
Offset oldest_offset_in(const Call& call, PartId part) {
  const service::PartService* parts = call.service().parts();
  return parts == nullptr ? 0 : parts->span(part, call.grant()).value_or(service::PartSpan()).first;
}

// Kafka lets a commit go back. It returns -1 for a partition without a committed offset, so a plain -1 removes the offset.
void store_commit(const CallPtr& call, const OffsetCommitRequest& request, const command::ReaderTerms& terms,
                  const state::Reader* reader) {
  command::SetPlaces setting{.reader = request.group, .places = {}, .back = true, .terms = terms};
  command::RemovePlaces removal{.reader = request.group, .parts = {}, .terms = terms};
  std::deque<std::string> special_texts;
  std::size_t text_bytes = 0;
  auto codes = judge_parts(*call, request.logs, [&](std::string_view, const auto& part, PartId id) {
    if (part.text.size() > command::place_text_bytes_max) return Code::offset_metadata_too_large;
    if (part.offset == -1 && part.text.empty()) return removal.parts.push_back(id), Code::none;
    command::Place place{id, part.offset < 0 ? oldest_offset_in(*call, id) : static_cast<Offset>(part.offset),
                         part.text};
    if (auto text = special_text_for({part.offset, part.text}))
      place.text = special_texts.emplace_back(*std::move(text));
    if (place.text.size() > command::place_text_bytes_max) return Code::offset_metadata_too_large;
    text_bytes += part.text.size();
    setting.places.push_back(place);
    return Code::none;
  });
  if (text_bytes > limits::commit_text_bytes_max)
    return answer_commit(call, std::move(codes), Code::invalid_commit_offset_size);
  const bool needs_agreement = setting.places.empty() && (reader == nullptr || lacks_agreement(reader));
  auto finish = [call, codes = std::move(codes), removal = std::move(removal),
                 needs_agreement](Code code) mutable {
    if (code != Code::none || removal.parts.empty()) return answer_commit(call, std::move(codes), code);
    remove_offsets(call, std::move(removal), needs_agreement,
                   [call, codes = std::move(codes)](const auto& outcome) mutable {
                     answer_commit(call, std::move(codes), code_of_commit(outcome));
                   });
  };
  if (setting.places.empty()) return finish(Code::none);
  call->service().store()->run(
      setting, call->grant(),
      [finish = std::move(finish)](const auto& outcome) mutable { finish(code_of_commit(outcome)); });
}

void commit_offsets(const CoordinationPtr& coordination, const CallPtr& call, OffsetCommitRequest asked) {
  const auto request = std::make_shared<const OffsetCommitRequest>(std::move(asked));
  if (names_too_much(request->logs)) return refuse_commit(call, request, Code::invalid_commit_offset_size);
  know_parts(call, request->logs, [coordination, call, request](Code known) {
    if (known != Code::none) return refuse_commit(call, request, known);
    coordination->with([call, request](Coordinator* coordinator, const state::Readers& readers) {
      const Code code = refuse_group_call(*call, request->group, coordinator);
      if (code != Code::none) return refuse_commit(call, request, code);
      const auto terms =
          coordinator->admit_commit(readers, request->group, request->generation, request->member);
      terms ? store_commit(call, *request, *terms, readers.find(request->group))
            : refuse_commit(call, request, terms.error());
    });
  });
}

// ---- OffsetDelete

using DeletionPtr = std::shared_ptr<const OffsetDeleteRequest>;
using LogNames = std::set<std::string_view>;

// Returns those of the request's logs that a member subscribes to. A subscription that cannot be read may name any log.
LogNames subscribed_logs(const OffsetDeleteRequest& request, const AgreedTerms& terms) {
  LogNames asked, subscribed;
  for (const auto& log : request.logs) asked.insert(log.name);
  for (const AgreedMember& member : terms.members) {
    const auto names = logs_in_subscription(member.subscription);
    if (!names) return asked;
    for (const std::string_view name : *names) subscribed.insert(asked.extract(name));
  }
  return subscribed;
}

void remove_places(const CallPtr& call, const OffsetDeleteRequest& request, const command::ReaderTerms& terms,
                   const LogNames& subscribed, bool needs_agreement) {
  command::RemovePlaces removal{.reader = request.group, .parts = {}, .terms = terms};
  auto codes = judge_parts(*call, request.logs, [&](std::string_view log, const auto&, PartId id) {
    if (subscribed.contains(log)) return Code::group_subscribed_to_topic;
    removal.parts.push_back(id);
    return Code::none;
  });
  const bool may_empty_the_group = needs_agreement && !removal.parts.empty();
  remove_offsets(
      call, std::move(removal), may_empty_the_group,
      [call, codes = std::move(codes)](const auto& outcome) mutable {
        if (!outcome) return call->answer(OffsetDeleteAnswer{group_code_of(outcome.error())});
        if (!outcome->failures.empty()) {
          const bool is_absent = outcome->failures.front().why == FailedOperation::Why::reader_absent;
          return call->answer(
              OffsetDeleteAnswer{is_absent ? Code::group_id_not_found : Code::not_coordinator});
        }
        const Cost cost{.records = codes.size() + count_parts(codes), .bytes = call->request_bytes()};
        call->answer(OffsetDeleteAnswer{.logs = std::move(codes)}, cost);
      });
}

void delete_at_coordinator(const CallPtr& call, const DeletionPtr& request, Coordinator* coordinator,
                           const state::Readers& readers) {
  const Code code = refuse_group_call(*call, request->group, coordinator);
  if (code != Code::none) return call->answer(OffsetDeleteAnswer{code});
  const ConsumerGroup* group = coordinator->find_with_members(readers, request->group);
  if (group == nullptr)
    return remove_places(call, *request, {.epoch = coordinator->epoch()}, {},
                         lacks_agreement(readers.find(request->group)));
  if (group->kind() != "consumer") return call->answer(OffsetDeleteAnswer{Code::non_empty_group});
  const command::ReaderTerms terms{group->stored_generation(), coordinator->epoch()};
  call->service().workers().run(
      {.records = group->size() + request->logs.size(), .bytes = group->bytes()},
      [request, agreed = group->terms()] { return subscribed_logs(*request, agreed); },
      [call, request, terms](const LogNames& subscribed) {
        remove_places(call, *request, terms, subscribed, false);
      },
      call->requester());
}

void delete_offsets(const CoordinationPtr& coordination, const CallPtr& call, OffsetDeleteRequest asked) {
  const auto request = std::make_shared<const OffsetDeleteRequest>(std::move(asked));
  if (names_too_much(request->logs)) return call->answer(OffsetDeleteAnswer{Code::invalid_request});
  know_parts(call, request->logs, [coordination, call, request](Code known) {
    if (known != Code::none) return call->answer(OffsetDeleteAnswer{known});
    coordination->with(std::bind_front(&delete_at_coordinator, call, request));
  });
}

// ---- OffsetFetch

using FetchedPlaces = std::vector<PartsOfLog<OffsetFetchAnswer::Part>>;

OffsetFetchAnswer::Part fetched_place(std::int32_t index, const state::Place& place) {
  const CommittedOffset committed = committed_offset_in(place);
  return {index, committed.offset, committed.metadata};
}

FetchedPlaces all_places_of(const state::Reader& reader, const state::Logs& logs,
                            const service::GrantPtr& grant) {
  std::map<std::string_view, std::vector<OffsetFetchAnswer::Part>> by_log;
  reader.visit_places([&](const state::Place& place) {
    if (const state::Part* part = logs.find(place.part))
      by_log[logs.find(part->log)->name].push_back(
          fetched_place(static_cast<std::int32_t>(part->number), place));
  });
  FetchedPlaces places;
  for (auto& [name, parts] : by_log) {
    if (may_read_log(grant, name)) places.push_back({name, std::move(parts)});
  }
  return places;
}

// A part that is not there has no place, as in Kafka. Version 1 has no code for the group, so each part gets that code, too. A part
// that is named twice is told once, or a short request could ask for gigabytes of texts.
FetchedPlaces named_places_of(const OffsetFetchRequest::Group& group, Code code, const state::Reader* reader,
                              const state::Logs& logs, const service::GrantPtr& grant) {
  FetchedPlaces places;
  std::set<PartId> told;
  for (const auto& [name, indexes] : *group.logs) {
    const Code of_log =
        code != Code::none || may_read_log(grant, name) ? code : Code::topic_authorization_failed;
    const state::NamedLog* log = of_log == Code::none && reader != nullptr ? logs.find(name) : nullptr;
    auto& parts = places.emplace_back(PartsOfLog<OffsetFetchAnswer::Part>{name}).parts;
    for (const std::int32_t index : indexes) {
      const auto id = part_of(log, index);
      const state::Place* place = id ? reader->find(*id) : nullptr;
      if (place == nullptr) parts.push_back({.index = index, .code = of_log});
      if (place != nullptr && told.insert(*id).second) parts.push_back(fetched_place(index, *place));
    }
  }
  return places;
}

Cost cost_to_fetch(const OffsetFetchRequest& request, const state::Readers& readers) {
  constexpr std::size_t looked_up_max = 100;
  if (request.groups.size() > looked_up_max)
    return {.records = limits::request_elements_max, .bytes = readers.bytes()};
  Cost cost;
  for (const auto& [name, logs] : request.groups) {
    const state::Reader* reader = readers.find(name);
    const std::size_t places = reader == nullptr ? 0 : reader->place_count();
    cost += {.records = 1 + (logs ? logs->size() + count_parts(*logs) : places),
             .bytes = reader == nullptr ? 0 : reader->bytes()};
  }
  return cost;
}

// `readers` is what a majority has confirmed (KA11). If `code` says that there was none, it is empty.
void tell_offsets(const CallPtr& call, OffsetFetchRequest request, Code code, state::Readers readers) {
  const Cost cost = cost_to_fetch(request, readers) + Cost{.bytes = call->request_bytes()};
  auto look = [request = std::move(request), code, readers = std::move(readers), grant = call->grant(),
               version = call->version()](const state::Logs& logs) {
    OffsetFetchAnswer answer;
    std::set<std::string_view> told;
    for (const auto& group : request.groups) {
      if (!told.insert(group.name).second) continue;
      const Code of_group = command::is_reader_name(group.name) ? code : Code::invalid_group_id;
      const state::Reader* reader = readers.find(group.name);
      answer.groups.push_back({group.name,
                               group.logs ? named_places_of(group, of_group, reader, logs, grant)
                               : reader   ? all_places_of(*reader, logs, grant)
                                          : FetchedPlaces(),
                               of_group});
    }
    return encode(answer, version);
  };
  answer_from_logs(call, call->service().logs()->logs(), cost, std::move(look));
}

// Every member can read the latest store, so this call needs no coordinator.
void fetch_offsets(const CallPtr& call, OffsetFetchRequest request) {
  call->service().store()->ask(
      service::StoreService::Freshness::latest, call->grant(), access::Right::read,
      &service::StoreService::glance, [](const state::Store& store) { return store.readers(); },
      [call, request = std::move(request)](const tl::expected<state::Readers, ErrorAnswer>& readers) mutable {
        tell_offsets(call, std::move(request), readers ? Code::none : group_code_of(readers.error()),
                     readers.value_or(state::Readers()));
      },
      call->requester());
}

}  // namespace

void add_offset_calls(Calls& calls, const CoordinationPtr& coordination) {
  calls.add<OffsetCommitRequest>(
      {.key = 8, .name = "OffsetCommit", .first = 1, .last = 8, .flexible_from = 8},
      std::bind_front(&commit_offsets, coordination));
  calls.add<OffsetFetchRequest>({.key = 9, .name = "OffsetFetch", .first = 1, .last = 8, .flexible_from = 6},
                                &fetch_offsets);
  calls.add<OffsetDeleteRequest>({.key = 47, .name = "OffsetDelete"},
                                 std::bind_front(&delete_offsets, coordination));
}

}  // namespace bellwether::kafka
