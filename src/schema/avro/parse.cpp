#include "schema/avro/parse.hpp"

#include <memory>
#include <string>
#include <utility>

#include "base/assert.hpp"
#include "schema/avro/canonical_form.hpp"
#include "schema/avro/decoder.hpp"
#include "schema/avro/defaults.hpp"
#include "schema/avro/resolution.hpp"
#include "schema/avro/type_parser.hpp"
#include "schema/limits.hpp"

namespace bellwether::schema::avro {
namespace {

class AvroSchema final : public Schema {
 public:
  AvroSchema(std::unique_ptr<const TypeGraph> graph, std::string canonical)
      : graph_(std::move(graph)), canonical_form_(std::move(canonical)) {}

  Format format() const override { return Format::avro; }
  const std::string& canonical_form() const override { return canonical_form_; }
  const std::string& text() const override { return canonical_form_; }

  Result<std::vector<std::string>> incompatibilities_with(const Schema& writer) const override {
    BELLWETHER_ASSERT(writer.format() == Format::avro);
    return resolve(*graph_->root, *static_cast<const AvroSchema&>(writer).graph_->root);
  }

  Decoded decode(std::string_view payload) const override { return decode_value(*graph_->root, payload); }

 private:
  std::unique_ptr<const TypeGraph> graph_;
  std::string canonical_form_;
};

}  // namespace

Result<SchemaPtr> parse(const Source& source) {
  auto graph = parse_types(source);
  if (!graph) return tl::unexpected(graph.error());
  if (const auto checked = check_defaults(**graph); !checked) return tl::unexpected(checked.error());

  // The canonical form can be longer than the text that was sent, and must itself pass the limit when it is parsed again.
  std::string canonical = canonical_form_of(*(*graph)->root);
  std::size_t bytes = canonical.size();
  for (const Import& import : source.imports) bytes += import.text.size();
  if (bytes > limits::text_bytes_max) {
    return failure(std::errc::invalid_argument, "in canonical form, the schema and its references have " +
                                                    std::to_string(bytes) + " bytes, and the limit is " +
                                                    std::to_string(limits::text_bytes_max));
  }
  return SchemaPtr(std::make_shared<const AvroSchema>(std::move(*graph), std::move(canonical)));
}

}  // namespace bellwether::schema::avro
