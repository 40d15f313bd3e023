// The readers as bytes, at the very end of the encoded store (state_encoding.hpp). A store without readers has none of these
// bytes, so that older releases read it.
//
//   u32 count, not 0, then each reader, ascending by name:
//     text name, u64 number of its last change, u32 epoch of its coordinator, u8 1 if it has an agreement,
//     [u32 generation, u32 members, text kind, u32 length and terms,]
//     u32 places, then each, ascending by part: u32 part, u64 next offset, text
#include <utility>
#include <vector>

#include "protocol/entry_fields.hpp"
#include "state/readers.hpp"

namespace bellwether::state {
namespace {

std::shared_ptr<const Agreement> read_agreement(FieldReader& in) {
  Agreement agreement;
  agreement.generation = in.take<std::uint32_t>();
  agreement.members = in.take<std::uint32_t>();
  agreement.kind = in.take_text();
  agreement.terms = in.take_long_view();
  return std::make_shared<const Agreement>(std::move(agreement));
}

std::optional<std::vector<Place>> read_places(FieldReader& in) {
  std::vector<Place> places;
  for (auto left = in.take<std::uint32_t>(); left > 0; --left) {
    Place place;
    place.part = PartId{in.take<std::uint32_t>()};
    place.next = in.take<std::uint64_t>();
    if (std::string text = in.take_text(); !text.empty())
      place.shared_text = std::make_shared<const std::string>(std::move(text));
    const bool follows = places.empty() || places.back().part < place.part;
    if (!follows || place.text().size() > command::place_text_bytes_max || in.has_run_over())
      return std::nullopt;
    places.push_back(std::move(place));
  }
  return places;
}

}  // namespace

void Readers::encode(FieldWriter& out) const {
  if (size() == 0) return;
  out.put(static_cast<std::uint32_t>(size()));
  visit([&](const Reader& reader) {
    out.put(std::string_view(reader.name_));
    out.put_all(reader.changed_, reader.epoch_, static_cast<std::uint8_t>(reader.agreement_ != nullptr));
    if (const auto& agreement = reader.agreement_) {
      out.put_all(agreement->generation, agreement->members);
      out.put(std::string_view(agreement->kind));
      out.put_long(agreement->terms);
    }
    out.put(static_cast<std::uint32_t>(reader.place_count()));
    reader.visit_places([&](const Place& place) {
      out.put_all(static_cast<std::uint32_t>(place.part), place.next);
      out.put(place.text());
    });
  });
}

bool Readers::decode(FieldReader& in) {
  if (in.left() == 0) return true;
  const auto count = in.take<std::uint32_t>();
  if (count == 0 || count > limits_.readers_max) return false;
  std::vector<ReaderPtr> readers;
  for (std::uint32_t i = 0; i < count; ++i) {
    Reader reader(in.take_text());
    reader.changed_ = in.take<std::uint64_t>();
    reader.epoch_ = in.take<std::uint32_t>();
    const auto has_agreement = in.take<std::uint8_t>();
    if (has_agreement == 1) reader.agreement_ = read_agreement(in);
    const auto places = read_places(in);
    const bool follows = readers.empty() || readers.back()->name_ < reader.name_;
    if (!places || !follows || has_agreement > 1 || !command::is_reader_name(reader.name_)) return false;
    reader.places_ = Tree<Reader::Order>::of(*places);
    readers.push_back(std::make_shared<const Reader>(std::move(reader)));
  }
  tree_ = Tree<Order>::of(readers);
  return has_room_for(0, 0, 0);
}

}  // namespace bellwether::state
