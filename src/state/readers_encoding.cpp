// The readers as bytes, at the very end of the encoded store (state_encoding.hpp). A store without readers has none of these
// bytes, so that older releases read it.
//
//   u32 count, not 0, then each reader, ascending by name:
//     text name, u64 number of its last change, u32 epoch of its coordinator, u8 flags (1: it has an agreement,
//     2: staged offsets, 4: it is ordered),
//     [u32 generation, u32 members, text kind, u32 length and terms,]
//     u32 places, then each, ascending by part: u32 part, u64 next offset, text, [u64 order]
//     [u32 staged offsets, not 0, then each, ascending by producer and part: u64 producer, and the fields of a place]
#include <utility>
#include <vector>

#include "protocol/entry_fields.hpp"
#include "state/readers.hpp"

namespace bellwether::state {
namespace {

constexpr unsigned agreement_flag = 1;
constexpr unsigned staged_flag = 2;
constexpr unsigned ordered_flag = 4;

std::shared_ptr<const GroupAssignment> read_agreement(FieldReader& in) {
  GroupAssignment agreement;
  agreement.generation = in.take<std::uint32_t>();
  agreement.members = in.take<std::uint32_t>();
  agreement.kind = in.take_text();
  agreement.terms = in.take_long_view();
  return std::make_shared<const GroupAssignment>(std::move(agreement));
}

void write_place(FieldWriter& out, const CommittedOffset& place, bool is_ordered) {
  out.put_all(number(place.part), place.next);
  out.put(place.text());
  if (is_ordered) out.put(place.order);
}

std::optional<CommittedOffset> read_place(FieldReader& in, bool is_ordered) {
  CommittedOffset place;
  place.part = PartitionId{in.take<std::uint32_t>()};
  place.next = in.take<std::uint64_t>();
  if (std::string text = in.take_text(); !text.empty())
    place.shared_text = std::make_shared<const std::string>(std::move(text));
  if (is_ordered) place.order = in.take<std::uint64_t>();
  if (place.text().size() > command::place_text_bytes_max || in.has_run_over()) return std::nullopt;
  return place;
}

std::optional<std::vector<CommittedOffset>> read_places(FieldReader& in, bool is_ordered) {
  std::vector<CommittedOffset> places;
  for (auto left = in.take<std::uint32_t>(); left > 0; --left) {
    auto place = read_place(in, is_ordered);
    if (!place || (!places.empty() && places.back().part >= place->part)) return std::nullopt;
    places.push_back(*std::move(place));
  }
  return places;
}

}  // namespace

void ConsumerGroups::encode(FieldWriter& out) const {
  if (size() == 0) return;
  out.put(static_cast<std::uint32_t>(size()));
  visit([&](const ConsumerGroup& reader) {
    out.put(std::string_view(reader.name_));
    const unsigned flags = (reader.agreement_ ? agreement_flag : 0) |
                           (reader.staged_count() > 0 ? staged_flag : 0) |
                           (reader.is_ordered_ ? ordered_flag : 0);
    out.put_all(reader.changed_, reader.epoch_, static_cast<std::uint8_t>(flags));
    if (const auto& agreement = reader.agreement_) {
      out.put_all(agreement->generation, agreement->members);
      out.put(std::string_view(agreement->kind));
      out.put_long(agreement->terms);
    }
    out.put(static_cast<std::uint32_t>(reader.place_count()));
    reader.visit_places([&](const CommittedOffset& place) { write_place(out, place, reader.is_ordered_); });
    if (reader.staged_count() > 0) out.put(static_cast<std::uint32_t>(reader.staged_count()));
    reader.staged_.visit({}, [&](const ConsumerGroup::StagedOrder::Item& staged) {
      out.put(staged.producer);
      write_place(out, staged.place, reader.is_ordered_);
      return true;
    });
  });
}

bool ConsumerGroups::decode_staged(FieldReader& in, ConsumerGroup& reader) {
  ConsumerGroup::StagedOrder::Key before{};
  for (auto left = in.take<std::uint32_t>(); left > 0; --left) {
    const auto producer = in.take<std::uint64_t>();
    auto place = read_place(in, reader.is_ordered_);
    if (!place || std::pair(producer, place->part) <= before) return false;
    before = {producer, place->part};
    reader.staged_.put({producer, *std::move(place)});
    count_staged(producer, reader.name_, 1);
  }
  return reader.staged_count() > 0;
}

bool ConsumerGroups::decode(FieldReader& in) {
  if (in.left() == 0) return true;
  const auto count = in.take<std::uint32_t>();
  if (count == 0 || count > limits_.readers_max) return false;
  std::vector<GroupPtr> readers;
  for (std::uint32_t i = 0; i < count; ++i) {
    ConsumerGroup reader(in.take_text());
    reader.changed_ = in.take<std::uint64_t>();
    reader.epoch_ = in.take<std::uint32_t>();
    const auto flags = in.take<std::uint8_t>();
    if ((flags & agreement_flag) != 0) reader.agreement_ = read_agreement(in);
    reader.is_ordered_ = (flags & ordered_flag) != 0;
    const auto places = read_places(in, reader.is_ordered_);
    const bool follows = readers.empty() || readers.back()->name_ < reader.name_;
    if (!places || !follows || flags > (agreement_flag | staged_flag | ordered_flag) ||
        !command::is_reader_name(reader.name_))
      return false;
    if ((flags & staged_flag) != 0 && !decode_staged(in, reader)) return false;
    reader.places_ = Tree<ConsumerGroup::Order>::of(*places);
    readers.push_back(std::make_shared<const ConsumerGroup>(std::move(reader)));
  }
  tree_ = Tree<Order>::of(readers);
  return has_room_for(0, 0, 0);
}

}  // namespace bellwether::state
