#include "state/state_encoding.hpp"

#include <algorithm>
#include <map>
#include <vector>

#include "base/assert.hpp"
#include "protocol/entry_fields.hpp"
#include "protocol/limits.hpp"
#include "state/store_encoding.hpp"

namespace bellwether::state {
namespace {

constexpr std::uint32_t encoding_version = 1;
// So that a cluster that never was recovered, never was sent a key, or never used the store, is read by older releases, too.
constexpr std::uint32_t recovered_flag = 1;
constexpr std::uint32_t keys_flag = 2;
constexpr std::uint32_t store_flag = 4;
constexpr std::uint32_t owners_flag = 8;
constexpr std::uint32_t logs_flag = 16;
constexpr std::uint32_t configs_flag = 32;
constexpr std::uint32_t retention_flag = 64;
constexpr std::uint32_t transactions_flag = 128;
constexpr std::uint32_t transaction_details_flag = 256;
constexpr std::uint32_t deletion_map_flag = 512;
constexpr std::uint32_t login_revocations_flag = 1024;
constexpr std::uint32_t offset_skips_flag = 2048;
constexpr std::uint32_t key_digests_flag = 4096;
constexpr std::uint8_t votes_flag = 1;
constexpr std::uint8_t stays_learner_flag = 2;

std::unexpected<Error> not_a_state(const char* why) {
  return failure(std::errc::bad_message, std::string("the encoded state cannot be read: ") + why);
}

// Reads what precedes the table of topics. Returns false if the state has no such table.
bool decode_up_to_topics(FieldReader& in, Topics& topics) {
  in.take<std::uint32_t>();  // version
  const auto flags = in.take<std::uint32_t>();
  in.take<std::uint64_t>();  // applied
  topics.decode_messages(in.take<std::uint64_t>());
  in.take<std::uint64_t>();  // epoch
  in.take_view();            // cluster
  return (flags & logs_flag) != 0 && ((flags & key_digests_flag) == 0 || topics.decode_messages_gaps(in));
}

}  // namespace

// ---- members
void Members::encode(FieldWriter& out) const {
  out.put(number(next_id_));
  out.put(changed_at_);
  out.put(static_cast<std::uint32_t>(all_.size()));
  for (const auto& [id, member] : all_) {
    out.put(number(id));
    out.put(static_cast<std::uint8_t>((member.votes ? votes_flag : 0) |
                                      (member.stays_learner ? stays_learner_flag : 0)));
    out.put(member.priority);
    out.put(std::string_view(member.token));
    out.put(std::string_view(member.address));
  }
}

bool Members::decode(FieldReader& in) {
  next_id_ = NodeId{in.take<std::uint64_t>()};
  changed_at_ = in.take<std::uint64_t>();
  const auto count = in.take<std::uint32_t>();
  NodeId before = nobody;
  for (std::uint32_t i = 0; i < count; ++i) {
    const NodeId id{in.take<std::uint64_t>()};
    const auto flags = in.take<std::uint8_t>();
    if (id <= before || id >= next_id_ || (flags & ~(votes_flag | stays_learner_flag)) != 0) return false;
    before = id;
    Member member;
    member.votes = (flags & votes_flag) != 0;
    member.stays_learner = (flags & stays_learner_flag) != 0;
    member.priority = in.take<std::uint32_t>();
    member.token = in.take_text();
    member.address = in.take_text();
    if (member.votes) voters_.push_back(id);
    all_.emplace(id, std::move(member));
  }
  return true;
}

// ---- producers
void Producers::encode(FieldWriter& out, bool with_parts) const {
  std::vector<ProducerId> ids;
  ids.reserve(table_.size());
  for (const auto& [id, producer] : table_) ids.push_back(id);
  std::ranges::sort(ids);
  out.put(static_cast<std::uint32_t>(ids.size()));
  for (const ProducerId id : ids) {
    const Producer& producer = table_.find(id)->second;
    out.put(number(id));
    out.put(producer.last_sequence);
    out.put(producer.last_activity);
    out.put(static_cast<std::uint32_t>(producer.groups.size()));
    for (const PlacedGroup& group : producer.groups) {  // their sequences end with last_sequence
      out.put(group.index);
      out.put(group.offset);
      out.put(group.count);
      if (with_parts) out.put_all(group.part, group.elsewhere);
    }
  }
}

void Producers::encode_owners(FieldWriter& out) const {
  std::map<ProducerId, std::string_view> owned;
  for (const auto& [id, producer] : table_)
    if (!producer.owner.empty()) owned.emplace(id, producer.owner);
  out.put(static_cast<std::uint32_t>(owned.size()));
  for (const auto& [id, owner] : owned) {
    out.put(number(id));
    out.put(owner);
  }
}

bool Producers::decode_owners(FieldReader& in) {
  const auto count = in.take<std::uint32_t>();
  ProducerId before = no_producer;
  for (std::uint32_t i = 0; i < count; ++i) {
    const ProducerId id{in.take<std::uint64_t>()};
    std::string owner = in.take_text();
    const auto producer = table_.find(id);
    if (id <= before || owner.empty() || producer == table_.end()) return false;
    before = id;
    producer->second.owner = std::move(owner);
  }
  return count > 0;
}

bool Producers::decode(FieldReader& in, Index applied, std::uint64_t total, bool with_parts) {
  const auto count = in.take<std::uint32_t>();
  if (count > limits_.producers_max) return false;
  ProducerId before = no_producer;
  for (std::uint32_t i = 0; i < count; ++i) {
    const ProducerId id{in.take<std::uint64_t>()};
    Producer producer;
    producer.last_sequence = in.take<std::uint64_t>();
    producer.last_activity = in.take<std::uint64_t>();
    const auto groups = in.take<std::uint32_t>();
    const bool fits = id > before && producer.last_activity <= applied && groups <= producer.last_sequence &&
                      groups <= limits_.groups_per_producer_max &&
                      (groups > 0) == (producer.last_sequence > 0);
    if (!fits) return false;
    before = id;
    for (std::uint32_t at = 0; at < groups; ++at) {
      PlacedGroup group;
      group.sequence = producer.last_sequence - groups + 1 + at;
      group.index = in.take<std::uint64_t>();
      group.offset = in.take<std::uint64_t>();
      group.count = in.take<std::uint32_t>();
      if (with_parts) {
        group.part = in.take<std::uint32_t>();
        group.elsewhere = in.take<std::uint64_t>();
      }
      const bool follows = producer.groups.empty() || group.position() >= producer.groups.back().position() +
                                                                              producer.groups.back().count;
      if (!follows || group.count == 0 || group.position() > total ||
          group.count > total - group.position() || group.index > producer.last_activity) {
        return false;
      }
      producer.groups.push_back(group);
    }
    remembered_ += groups;
    note_activity(id, producer.last_activity);
    queue(id, table_.emplace(id, std::move(producer)).first->second);
  }
  return remembered_ <= std::max(limits_.groups_max, table_.size());
}

// ---- the whole
void Tables::encode_front(FieldWriter& out) const {
  out.put(encoding_version);
  out.put((former_.empty() ? 0 : recovered_flag) | (keys_.size() == 0 ? 0 : keys_flag) |
          (has_store() ? store_flag : 0) | (producers_.has_owners() ? owners_flag : 0) |
          (has_logs() ? logs_flag : 0) | (has_configs() ? configs_flag : 0) |
          (has_retention() ? retention_flag : 0) | (transactions_.was_ever_used() ? transactions_flag : 0) |
          (has_transaction_details() ? transaction_details_flag : 0) |
          (has_deletion_map() ? deletion_map_flag : 0) |
          (level_ >= login_revocations_level ? login_revocations_flag : 0) |
          (level_ >= offset_skips_level ? offset_skips_flag : 0) |
          (has_key_digests() ? key_digests_flag : 0));
  out.put(applied_);
  out.put(next_offset());
  out.put(epoch_);
  out.put(std::string_view(cluster_));
  if (level_ >= messages_gaps_level) logs_.messages().gaps.encode(out);
  if (!has_logs()) return;
  logs_.encode(out);
  if (transactions_.was_ever_used()) logs_.encode_transaction_ends(out);
  out.put(leaderships_);
}

void Tables::encode_back(FieldWriter& out) const {
  if (!former_.empty()) out.put(static_cast<std::uint32_t>(former_.size()));
  for (const std::string& cluster : former_) out.put(std::string_view(cluster));
  members_.encode(out);
  producers_.encode(out, has_logs());
  if (keys_.size() > 0) keys_.encode(out, has_logs(), has_key_digests());
  if (producers_.has_owners()) producers_.encode_owners(out);
  if (has_configs()) {
    out.put(recovered_at_);
    logs_.encode_additions(out);
  }
  if (has_retention()) logs_.encode_copies(out);
  if (has_transaction_details()) logs_.encode_empty_ranges(out);
  if (has_store()) out.put(level_);
}

bool Tables::decode(FieldReader& in) {
  const auto flags = in.take<std::uint32_t>();
  if ((flags & ~(recovered_flag | keys_flag | store_flag | owners_flag | logs_flag | configs_flag |
                 retention_flag | transactions_flag | transaction_details_flag | deletion_map_flag |
                 login_revocations_flag | offset_skips_flag | key_digests_flag)) != 0)
    return false;
  applied_ = in.take<std::uint64_t>();
  logs_.decode_messages(in.take<std::uint64_t>());
  epoch_ = in.take<std::uint64_t>();
  cluster_ = in.take_text();
  const bool with_digests = (flags & key_digests_flag) != 0;
  if (with_digests && !logs_.decode_messages_gaps(in)) return false;
  const bool with_logs = (flags & logs_flag) != 0;
  const bool with_transactions = (flags & transactions_flag) != 0;
  if (with_transactions && (flags & retention_flag) == 0) return false;
  if (with_logs) {
    if (!logs_.decode(in) || (with_transactions && !logs_.decode_transaction_ends(in))) return false;
    leaderships_ = in.take<std::uint64_t>();
    if (!batch_numbers_.decode(in, applied_)) return false;
    if (with_transactions && !transactions_.decode(in, logs_)) return false;
  }
  if ((flags & recovered_flag) != 0 && !decode_former(in)) return false;
  const bool has_members = members_.decode(in) && members_.changed_at() <= applied_;
  if (!has_members || !producers_.decode(in, applied_, logs_.total(), with_logs)) return false;
  if ((flags & keys_flag) != 0 &&
      (!keys_.decode(in, applied_, logs_.total(), with_logs, with_digests) || keys_.size() == 0))
    return false;
  if ((flags & owners_flag) != 0 && !producers_.decode_owners(in)) return false;
  const bool with_configs = (flags & configs_flag) != 0;
  if (with_configs) {
    recovered_at_ = in.take<Index>();
    if (!with_logs || recovered_at_ > applied_ || !logs_.decode_additions(in)) return false;
  }
  const bool with_retention = (flags & retention_flag) != 0;
  if (with_retention && (!with_configs || !logs_.decode_copies(in))) return false;
  const bool with_details = (flags & transaction_details_flag) != 0;
  if (with_details && (!with_retention || !logs_.decode_empty_ranges(in))) return false;
  const bool with_map = (flags & deletion_map_flag) != 0;
  const bool with_logins = (flags & login_revocations_flag) != 0;
  const bool with_skips = (flags & offset_skips_flag) != 0;
  if ((flags & store_flag) == 0)
    return !with_logs && !with_map && !with_logins && !with_skips && !with_digests;
  level_ = in.take<std::uint32_t>();
  return has_store() && has_logs() == with_logs && has_configs() == with_configs &&
         has_retention() == with_retention && has_transaction_details() == with_details &&
         has_deletion_map() == with_map && (level_ >= login_revocations_level) == with_logins &&
         (level_ >= offset_skips_level) == with_skips && has_key_digests() == with_digests;
}

bool State::decode(FieldReader& in) {
  if (!Tables::decode(in)) return false;
  store_.raise_level(level());
  return !has_store() || store_.decode(in, applied());
}

bool Tables::decode_former(FieldReader& in) {
  const auto count = in.take<std::uint32_t>();
  if (count == 0 || count > former_clusters_max) return false;
  for (std::uint32_t i = 0; i < count; ++i) former_.push_back(in.take_text());
  return true;
}

std::string encode_tables(const Tables& tables) {
  FieldWriter out;
  tables.encode_front(out);
  if (tables.has_logs()) tables.batch_numbers().encode(out);
  if (tables.transactions().was_ever_used()) tables.transactions().encode(out);
  tables.encode_back(out);
  return out.take();
}

BegunTables begin_encoding_tables(const Tables& tables) {
  if (!tables.has_logs()) return {.front = encode_tables(tables), .encode_rest = {}};
  FieldWriter front;
  FieldWriter back;
  tables.encode_front(front);
  tables.encode_back(back);
  return {.front = front.take(),
          .encode_rest = [numbers = tables.batch_numbers(), transactions = tables.transactions(),
                          back = back.take()] {
            FieldWriter out;
            numbers.encode(out);
            if (transactions.was_ever_used()) transactions.encode(out);
            return out.take() + back;
          }};
}

std::string encode(const State& state) {
  std::string bytes = encode_tables(state);
  if (!state.has_store()) return bytes;
  StoreEncoder store(state.store());
  for (std::string piece = store.next(); !piece.empty(); piece = store.next()) bytes += piece;
  return bytes;
}

Offset next_offset_in(std::span<const std::byte> encoded) {
  FieldReader in(encoded);
  in.take<std::uint32_t>();  // version
  in.take<std::uint32_t>();  // flags
  in.take<std::uint64_t>();  // applied
  return in.take<std::uint64_t>();
}

// A log takes less than 32 bytes beside its name, and a part 28. The cluster's name is a text.
static_assert(limits::logs_max * (limits::log_name_bytes_max + 32) + limits::parts_max * 28 +
                  128 * limits::kib <
              logs_front_bytes_max);

NextOffsets next_offsets_in(std::span<const std::byte> encoded) {
  FieldReader in(encoded);
  Topics topics;
  return decode_up_to_topics(in, topics) && topics.decode(in) ? topics.next_offsets() : NextOffsets();
}

OffsetGaps messages_gaps_in(std::span<const std::byte> encoded) {
  FieldReader in(encoded);
  Topics topics;
  return decode_up_to_topics(in, topics) ? topics.messages().gaps : OffsetGaps();
}

std::uint32_t level_in(std::span<const std::byte> encoded) {
  FieldReader in(encoded);
  in.take<std::uint32_t>();  // version
  const auto flags = in.take<std::uint32_t>();
  if ((flags & key_digests_flag) != 0) return key_digests_level;
  if ((flags & offset_skips_flag) != 0) return offset_skips_level;
  if ((flags & login_revocations_flag) != 0) return login_revocations_level;
  if ((flags & deletion_map_flag) != 0) return deletion_map_level;
  if ((flags & transaction_details_flag) != 0) return transaction_details_level;
  if ((flags & retention_flag) != 0) return retention_level;
  if ((flags & configs_flag) != 0) return configs_level;
  if ((flags & logs_flag) != 0) return logs_level;
  return (flags & store_flag) != 0 ? store_level : 1;
}

Result<State> decode_state(std::span<const std::byte> bytes, ProducerLimits limits) {
  FieldReader in(bytes);
  return decode_state(in, limits);
}

Result<State> decode_state(FieldReader& in, ProducerLimits limits) {
  if (in.take<std::uint32_t>() != encoding_version) return not_a_state("its version is unknown");
  State state(limits);
  if (!state.decode(in)) return not_a_state("it contradicts itself, or a newer release has written it");
  if (!in.complete()) return not_a_state("it has another length than it says");
  return state;
}

}  // namespace bellwether::state
