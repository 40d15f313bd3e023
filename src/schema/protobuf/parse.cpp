#include "schema/protobuf/parse.hpp"

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/assert.hpp"
#include "base/base64.hpp"
#include "schema/limits.hpp"
#include "schema/protobuf/canonical_form.hpp"
#include "schema/protobuf/compatibility.hpp"
#include "schema/protobuf/decoder.hpp"
#include "schema/protobuf/file_outline.hpp"
#include "schema/protobuf/file_reader.hpp"
#include "schema/protobuf/file_set.hpp"
#include "schema/protobuf/printer.hpp"
#include "schema/protobuf/repairs.hpp"

namespace bellwether::schema::protobuf {
namespace {

// A printed text without this line may have had its entry types moved by `normalize`.
constexpr std::string_view unmoved_notice = "// The nested messages are in the order of the descriptor.\n";

struct CompiledFile {
  BuiltFile built;
  UncertainEntries uncertain;
  std::string canonical_form;
  // This is empty if it equals the canonical form.
  std::string normalized_form;
  std::string text;
  bool is_printed = false;
  std::string descriptor;
  Outline outline;
};

class ProtobufSchema final : public Schema {
 public:
  explicit ProtobufSchema(CompiledFile file) : file_(std::move(file)) {}

  Format format() const override { return Format::protobuf; }
  const std::string& canonical_form() const override { return file_.canonical_form; }
  const std::string& normalized_form() const override {
    return file_.normalized_form.empty() ? file_.canonical_form : file_.normalized_form;
  }
  const std::string& text() const override { return file_.text; }
  std::optional<std::string> serialized() const override { return to_base64(file_.descriptor); }
  Outline outline() const override { return file_.outline; }

  // The pool holds the defaults, which the descriptor has too.
  std::size_t memory_bytes() const override {
    constexpr std::size_t map_node_bytes = 96;
    std::size_t bytes = file_.built.layer->memory_bytes + file_.canonical_form.capacity() +
                        file_.normalized_form.capacity() + file_.text.capacity() +
                        2 * file_.descriptor.capacity();
    for (const auto& [name, entries] : file_.uncertain) bytes += map_node_bytes + name.size();
    return bytes;
  }

  Result<std::vector<std::string>> incompatibilities_with(const Schema& writer) const override {
    BELLWETHER_ASSERT(writer.format() == Format::protobuf);
    return find_incompatibilities({.reader = *file_.built.file,
                                   .writer = *static_cast<const ProtobufSchema&>(writer).file_.built.file});
  }

  Decoded decode(std::string_view payload) const override {
    return decode_value(*file_.built.file, file_.uncertain, payload);
  }

 private:
  CompiledFile file_;
};

// Only a text is reordered by `normalize`: Java, which sends texts, then stops counting the entry types, and other clients do not.
Result<CompiledFile> compile(const std::string& text, const Source& source, bool normalize) {
  SchemaTotals totals;
  auto file = read_file(text, totals);
  if (!file) return std::unexpected(file.error());
  Outline outline = outline_of_spelling(*file, text);
  DetachedOptions options = detach_options(file->proto);
  const bool has_moved = normalize && file->is_text && !move_map_entries(file->proto).empty();
  UncertainEntries trailing = trailing_entries(file->proto);
  auto built = build_with_imports(file->proto, source, totals);
  if (!built && source.is_lenient && import_all_references(file->proto, source.imports))
    built = build_with_imports(file->proto, source, totals);
  if (!built) return std::unexpected(built.error());
  ResolvedFile resolved;
  if (auto result = resolved.resolve(*built, file->proto, std::move(options), source.is_lenient); !result) {
    return std::unexpected(result.error());
  }
  complete_outline(outline, resolved);
  const bool is_printed = !file->is_text || has_moved;
  const std::string notice(!file->is_text && !trailing.empty() ? unmoved_notice : "");
  const bool may_have_moved = !is_printed && !trailing.empty() && text == print_file(resolved);
  return CompiledFile{
      .built = std::move(*built),
      .uncertain = std::move(may_have_moved ? trailing : file->uncertain),
      .canonical_form = canonical_form_of(resolved),
      .normalized_form = has_entry_before_message(resolved.proto()) ? normalized_form_of(resolved) : "",
      .text = is_printed ? notice + print_file(resolved) : text,
      .is_printed = is_printed,
      .descriptor = resolved.proto().SerializePartialAsString(),
      .outline = outline};
}

// The registry stores only the text, so it must never accept a schema whose text it cannot parse to the same
// schema.
Result<CompiledFile> compile_printed_text(CompiledFile first, const Source& source) {
  // The shared imports stay for the second build.
  const std::shared_ptr<const ImportLayer> shared = first.built.layer->below;
  first.built = {};
  std::size_t bytes = first.text.size();
  for (const Import& import : source.imports) bytes += import.text.size();
  if (bytes > limits::text_bytes_max) {
    return invalid("printed as text, the schema and its references have " + std::to_string(bytes) +
                   " bytes, and the limit is " + std::to_string(limits::text_bytes_max));
  }
  auto second = compile(first.text, source, false);
  if (!second) return invalid("printed as text, the schema is invalid: " + second.error().what);
  if (second->canonical_form != first.canonical_form) {
    return invalid(
        "no .proto file compiles to this descriptor; send one that a compiler has written, or the text");
  }
  second->outline = first.outline;
  return second;
}

}  // namespace

Result<SchemaPtr> parse(const Source& source) {
  auto file = compile(source.text, source, source.normalize);
  if (file && file->is_printed) file = compile_printed_text(std::move(*file), source);
  if (!file) return std::unexpected(file.error());
  return std::make_shared<const ProtobufSchema>(std::move(*file));
}

}  // namespace bellwether::schema::protobuf
