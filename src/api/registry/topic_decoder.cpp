#include "api/registry/topic_decoder.hpp"

#include <cstddef>
#include <cstdint>
#include <utility>

#include "api/registry/decode_task.hpp"
#include "schema/parse.hpp"

namespace bellwether::registry {

std::optional<std::string> TopicDecoder::json_of(MessageSearch::Field field, std::string_view bytes) {
  const auto id = id_of_value(bytes);
  if (!id) return std::nullopt;
  Known& known = known_.at(std::to_underlying(field));
  // A plain 64-bit integer can look like an id and three bytes, and may even decode (SR16).
  if (bytes.size() == sizeof(std::uint64_t) && !has_subject(field, known)) return std::nullopt;
  if (known.id != id) look_up(*id, known);
  if (!known.is_json && !known.schema) return std::nullopt;
  const std::string_view payload = bytes.substr(value_header_bytes);
  schema::Decoded decoded = known.is_json ? schema::decode_json(payload) : known.schema->decode(payload);
  if (decoded.error) return std::nullopt;
  return std::move(decoded.json);
}

void TopicDecoder::look_up(SchemaId id, Known& known) const {
  const auto stored = job_.view.schema(id);
  known.id = id;
  known.is_json = stored && stored->format == schema::Format::json;
  known.schema = nullptr;
  if (stored && !known.is_json) known.schema = job_.schemas.of_id(job_.view, id).value_or(nullptr);
}

bool TopicDecoder::has_subject(MessageSearch::Field field, Known& known) const {
  if (!known.has_subject) {
    const char* const suffix = field == MessageSearch::Field::key ? "-key" : "-value";
    known.has_subject = !job_.view.versions(std::string(topic_) + suffix).empty();
  }
  return *known.has_subject;
}

}  // namespace bellwether::registry
