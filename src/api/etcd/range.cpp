#include "api/etcd/range.hpp"

#include <etcd.pb.h>

#include <algorithm>
#include <limits>
#include <string>
#include <utility>

#include "api/etcd/costs.hpp"
#include "api/etcd/keys.hpp"
#include "api/etcd/past.hpp"
#include "state/skipped_revisions.hpp"

namespace bellwether::etcd {
namespace {

using etcdserverpb::RangeRequest;
using etcdserverpb::RangeResponse;
using Records = std::vector<const KeyRecord*>;

bool has_filter(const RangeRequest& request) {
  return request.min_mod_revision() != 0 || request.max_mod_revision() != 0 ||
         request.min_create_revision() != 0 || request.max_create_revision() != 0;
}

// In a request, a limit of 0 means that there is none.
bool is_between(Revision revision, std::int64_t least, std::int64_t greatest) {
  const auto value = static_cast<std::int64_t>(revision);
  return (least == 0 || value >= least) && (greatest == 0 || value <= greatest);
}

bool passes(const RangeRequest& request, const KeyRecord& record) {
  return is_between(record.modified, request.min_mod_revision(), request.max_mod_revision()) &&
         is_between(record.created, request.min_create_revision(), request.max_create_revision());
}

// Whether the order of the keys is the one that is asked for.
bool keeps_order(const RangeRequest& request) {
  return request.sort_target() == RangeRequest::KEY && request.sort_order() != RangeRequest::DESCEND;
}

std::uint64_t number_of(const KeyRecord& record, RangeRequest::SortTarget target) {
  if (target == RangeRequest::VERSION) return record.version;
  if (target == RangeRequest::CREATE) return record.created;
  return target == RangeRequest::MOD ? record.modified : 0;
}

// A target without an order is sorted upwards. Keys that are equal in it stay in the order of their names.
void sort(const RangeRequest& request, Records& records) {
  const auto target = request.sort_target();
  const auto is_less = [target](const KeyRecord* left, const KeyRecord* right) {
    if (target == RangeRequest::KEY) return left->key < right->key;
    if (target == RangeRequest::VALUE) return left->value < right->value;
    return number_of(*left, target) < number_of(*right, target);
  };
  const bool is_down = request.sort_order() == RangeRequest::DESCEND;
  const auto stands_before = [&](const KeyRecord* left, const KeyRecord* right) {
    return is_down ? is_less(right, left) : is_less(left, right);
  };
  std::ranges::stable_sort(records, stands_before);
}

// Returns how many bytes the record takes in the answer, at most.
std::size_t shown_bytes(const RangeRequest& request, const KeyRecord& record) {
  constexpr std::size_t bytes_beside = 64;  // numbers and lengths, at most
  return bytes_beside + record.key.size() + (request.keys_only() ? 0 : record.value.size());
}

std::optional<Status> add(const RangeRequest& request, const Records& records, RangeResponse& response,
                          std::size_t& bytes_left) {
  for (const KeyRecord* record : records) {
    const std::size_t bytes = shown_bytes(request, *record);
    if (bytes > bytes_left) return errors::answer_too_large;
    bytes_left -= bytes;
    fill(*response.add_kvs(), *record, !request.keys_only());
  }
  return std::nullopt;
}

void choose(const RangeRequest& request, Records& records, RangeResponse& response) {
  if (has_filter(request))
    std::erase_if(records, [&](const KeyRecord* record) { return !passes(request, *record); });
  if (!keeps_order(request)) sort(request, records);
  if (request.limit() > 0 && records.size() > static_cast<std::uint64_t>(request.limit())) {
    records.resize(static_cast<std::size_t>(request.limit()));
    response.set_more(true);
  }
}

// Returns how many keys from the front of the range decide the answer. One behind the limit shows that there are more.
std::uint64_t first_ones(const RangeRequest& request) {
  if (request.count_only()) return 0;
  const bool is_page = request.limit() > 0 && keeps_order(request) && !has_filter(request);
  return is_page ? static_cast<std::uint64_t>(request.limit()) + 1
                 : std::numeric_limits<std::uint64_t>::max();
}

// Returns the records that the answer shows, in their order.
Records chosen(const RangeRequest& request, const KeyRange& range, const state::KeyTree& keys,
               RangeResponse& response) {
  const std::uint64_t wanted = first_ones(request);
  Records records;
  if (wanted == 0) return records;
  keys.visit_present(range, [&](const KeyRecordPtr& record) {
    records.push_back(record.get());
    return records.size() < wanted;
  });
  choose(request, records, response);
  return records;
}

// A client that reads page by page asks for all the rest at the revision of its first page. Only the changes within the next page
// are taken back, which ends where enough keys have stayed as they were.
state::KeyTree keys_for(const RangeRequest& request, KeyRange range, const state::Store& store,
                        Revision revision) {
  std::uint64_t wanted = first_ones(request);
  if (wanted == 0 || revision == store.revision()) return store.keys();
  std::string end = range.end;
  store.keys().visit_present(range, [&](const KeyRecordPtr& record) {
    if (record->modified <= revision && --wanted == 0) end = one_key(record->key).end;
    return wanted > 0;
  });
  range.end = std::move(end);
  return keys_at(store, revision, range);
}

}  // namespace

std::optional<Status> check(const RangeRequest& request) {
  if (request.key().empty()) return errors::no_key;
  if (request.key().size() > key_bytes_max) return errors::too_large;
  const bool is_known = RangeRequest::SortOrder_IsValid(request.sort_order()) &&
                        RangeRequest::SortTarget_IsValid(request.sort_target());
  return is_known ? std::nullopt : std::optional<Status>(errors::invalid_sort);
}

std::optional<Status> check_revision(std::int64_t revision, const state::Store& store) {
  if (revision <= 0) return std::nullopt;  // the present
  const auto asked = static_cast<Revision>(revision);
  if (asked > store.revision()) return errors::future_revision;
  if (asked < store.compacted() || state::skipped_revisions_in(store).has(asked)) return errors::compacted;
  return std::nullopt;
}

std::optional<Status> show(const RangeRequest& request, Records records, RangeResponse& response,
                           std::size_t& bytes_left) {
  response.set_count(static_cast<std::int64_t>(records.size()));
  if (request.count_only()) return std::nullopt;
  choose(request, records, response);
  return add(request, records, response, bytes_left);
}

Revision revision_or_present(std::int64_t revision, const state::Store& store) {
  return revision > 0 ? static_cast<Revision>(revision) : store.revision();
}

std::uint64_t looked_at(const RangeRequest& request, const state::KeyTree& keys) {
  return std::min(first_ones(request),
                  keys.summary_of_range(range_of(request.key(), request.range_end())).keys);
}

std::optional<Status> answer(const RangeRequest& request, const state::KeyTree& keys, RangeResponse& response,
                             std::size_t& bytes_left) {
  const KeyRange range = range_of(request.key(), request.range_end());
  response.set_count(static_cast<std::int64_t>(keys.summary_of_range(range).keys));
  return add(request, chosen(request, range, keys, response), response, bytes_left);
}

// The values at the front of a range may be much larger than its average one, so the few of a small answer are counted.
Cost cost_of(const RangeRequest& request, const state::Store& store) {
  if (request.range_end().empty() && request.revision() <= 0) {
    const KeyRecord* record = store.keys().present(request.key());
    return Cost{.records = 1} + copying(record == nullptr ? 0 : shown_bytes(request, *record));
  }
  if (check_revision(request.revision(), store)) return {};
  const KeyRange range = range_of(request.key(), request.range_end());
  Cost cost = cost_of_past(store, revision_or_present(request.revision(), store), range);
  std::uint64_t left = looked_at(request, store.keys());
  cost.records += left + 1;
  if (left == 0 || is_counted_out(cost)) return cost;
  store.keys().visit_present(range, [&](const KeyRecordPtr& record) {
    const bool compares_value = request.sort_target() == RangeRequest::VALUE;
    cost += copying(shown_bytes(request, *record) + (compares_value ? record->value.size() : 0));
    return --left > 0;
  });
  return cost;
}

// Fields of a message that stand one behind the other are the message, however many writers they had.
Answer answer(const RangeRequest& request, const state::Store& store, const Stamp& stamp) {
  if (auto refused = check_revision(request.revision(), store)) return std::unexpected(*std::move(refused));
  const Revision revision = revision_or_present(request.revision(), store);
  const KeyRange range = range_of(request.key(), request.range_end());
  const state::KeyTree keys = keys_for(request, range, store, revision);
  RangeResponse end;
  Records records = chosen(request, range, keys, end);
  const bool shows_all = !request.count_only() && !has_filter(request) && !end.more();
  end.set_count(static_cast<std::int64_t>(shows_all ? records.size() : count_at(store, revision, range)));
  std::size_t bytes = 0;
  const auto first_too_many = std::ranges::find_if(records, [&](const KeyRecord* record) {
    return (bytes += shown_bytes(request, *record)) > answer_bytes_max;
  });
  if (first_too_many != records.end()) {
    // A client that reads page by page goes on behind the last key that it got. Any other one would miss the rest.
    if (request.limit() <= 0 || !keeps_order(request))
      return std::unexpected(Status(errors::answer_too_large));
    records.erase(first_too_many, records.end());
    end.set_more(true);
  }

  constexpr std::size_t bytes_beside_records = 64;
  std::string message;
  message.reserve(bytes + bytes_beside_records);
  etcdserverpb::ResponseHeader header;
  stamp.fill(header, store.revision());
  append_field(message, RangeResponse::kHeaderFieldNumber, header);
  mvccpb::KeyValue shown;
  for (const KeyRecord* record : records) {
    fill(shown, *record, !request.keys_only());
    append_field(message, RangeResponse::kKvsFieldNumber, shown);
  }
  end.AppendToString(&message);
  return message;
}

}  // namespace bellwether::etcd
