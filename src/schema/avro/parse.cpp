#include "schema/avro/parse.hpp"

#include <array>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/assert.hpp"
#include "schema/avro/canonical_form.hpp"
#include "schema/avro/decoder.hpp"
#include "schema/avro/defaults.hpp"
#include "schema/avro/resolution.hpp"
#include "schema/avro/type_parser.hpp"
#include "schema/json_spelling.hpp"
#include "schema/limits.hpp"

namespace bellwether::schema::avro {
namespace {

// Java writes these attributes in an order of its own, and all others in the order of the text.
constexpr auto standard_attributes =
    std::to_array<std::string_view>({"type", "name", "doc", "default", "namespace", "fields", "items",
                                     "values", "symbols", "size", "aliases", "order"});

class AvroSchema final : public Schema {
 public:
  AvroSchema(std::unique_ptr<const TypeGraph> graph, std::string canonical, Digest spelling)
      : graph_(std::move(graph)), canonical_form_(std::move(canonical)), spelling_(spelling) {}

  Format format() const override { return Format::avro; }
  const std::string& canonical_form() const override { return canonical_form_; }
  const std::string& text() const override { return canonical_form_; }
  Result<std::string> resolved() const override { return resolved_form_of(*graph_->root); }
  std::size_t memory_bytes() const override {
    constexpr std::size_t overhead_bytes = 2048;
    return overhead_bytes + graph_->memory_bytes + canonical_form_.capacity();
  }

  // A schema whose resolved form exceeds a limit is found only by a request with its references.
  Outline outline() const override {
    return {.content = digest_of(comparable_form_of(*graph_->root).value_or(canonical_form_)),
            .normalized_content = digest_of(normalized_form_of(*graph_->root).value_or(canonical_form_)),
            .spelling = spelling_,
            .is_normalized = spelling_ == digest_of_key_order(canonical_form_, standard_attributes)};
  }

  Result<std::vector<std::string>> incompatibilities_with(const Schema& writer) const override {
    BELLWETHER_ASSERT(writer.format() == Format::avro);
    return resolve(*graph_->root, *static_cast<const AvroSchema&>(writer).graph_->root);
  }

  Decoded decode(std::string_view payload) const override { return decode_value(*graph_->root, payload); }

 private:
  std::unique_ptr<const TypeGraph> graph_;
  std::string canonical_form_;
  Digest spelling_;
};

}  // namespace

Result<SchemaPtr> parse(const Source& source) {
  auto graph = parse_types(source);
  if (!graph) return std::unexpected(graph.error());
  if (!source.is_lenient) {
    if (const auto checked = check_defaults(**graph); !checked) return std::unexpected(checked.error());
  }

  // The canonical form can be longer than the text that was sent, and must itself pass the limit when it is parsed again.
  std::string canonical = canonical_form_of(*(*graph)->root);
  std::size_t bytes = canonical.size();
  for (const Import& import : source.imports) bytes += import.text.size();
  if (bytes > limits::text_bytes_max) {
    return failure(std::errc::invalid_argument, "in canonical form, the schema and its references have " +
                                                    std::to_string(bytes) + " bytes, and the limit is " +
                                                    std::to_string(limits::text_bytes_max));
  }
  const Digest spelling = digest_of_key_order(as_standard_json(source.text), standard_attributes);
  return SchemaPtr(std::make_shared<const AvroSchema>(std::move(*graph), std::move(canonical), spelling));
}

}  // namespace bellwether::schema::avro
