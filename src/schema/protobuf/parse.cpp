#include "schema/protobuf/parse.hpp"

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "base/assert.hpp"
#include "base/base64.hpp"
#include "schema/limits.hpp"
#include "schema/protobuf/canonical_form.hpp"
#include "schema/protobuf/compatibility.hpp"
#include "schema/protobuf/decoder.hpp"
#include "schema/protobuf/file_reader.hpp"
#include "schema/protobuf/file_set.hpp"
#include "schema/protobuf/printer.hpp"

namespace bellwether::schema::protobuf {
namespace {

struct CompiledFile {
  BuiltFile built;
  std::string canonical_form;
  std::string text;
  bool is_printed = false;
  std::string descriptor;
};

class ProtobufSchema final : public Schema {
 public:
  explicit ProtobufSchema(CompiledFile file) : file_(std::move(file)) {}

  Format format() const override { return Format::protobuf; }
  const std::string& canonical_form() const override { return file_.canonical_form; }
  const std::string& text() const override { return file_.text; }
  std::optional<std::string> serialized() const override { return to_base64(file_.descriptor); }

  Result<std::vector<std::string>> incompatibilities_with(const Schema& writer) const override {
    BELLWETHER_ASSERT(writer.format() == Format::protobuf);
    return find_incompatibilities({.reader = *file_.built.file,
                                   .writer = *static_cast<const ProtobufSchema&>(writer).file_.built.file});
  }

  Decoded decode(std::string_view payload) const override { return decode_value(*file_.built.file, payload); }

 private:
  CompiledFile file_;
};

Result<CompiledFile> compile(const std::string& source, std::span<const Import> imports, bool normalize) {
  SchemaTotals totals;
  auto file = read_file(source, totals);
  if (!file) return tl::unexpected(file.error());
  DetachedOptions options = detach_options(file->proto);
  const bool has_moved = normalize && move_map_entries(file->proto);
  auto built = build_with_imports(file->proto, imports, totals);
  if (!built) return tl::unexpected(built.error());
  ResolvedFile resolved;
  if (auto result = resolved.resolve(*built->file, file->proto, std::move(options)); !result) {
    return tl::unexpected(result.error());
  }
  const bool is_printed = !file->is_text || has_moved;
  return CompiledFile{.built = std::move(*built),
                      .canonical_form = canonical_form_of(resolved),
                      .text = is_printed ? print_file(resolved) : source,
                      .is_printed = is_printed,
                      .descriptor = resolved.proto().SerializePartialAsString()};
}

// The registry stores only the text, so it must never accept a schema whose text it cannot parse to the same
// schema.
Result<CompiledFile> compile_printed_text(CompiledFile first, std::span<const Import> imports) {
  first.built = {};
  std::size_t bytes = first.text.size();
  for (const Import& import : imports) bytes += import.text.size();
  if (bytes > limits::text_bytes_max) {
    return invalid("printed as text, the schema and its references have " + std::to_string(bytes) +
                   " bytes, and the limit is " + std::to_string(limits::text_bytes_max));
  }
  auto second = compile(first.text, imports, false);
  if (!second) return invalid("printed as text, the schema is invalid: " + second.error().what);
  if (second->canonical_form != first.canonical_form) {
    return invalid(
        "no .proto file compiles to this descriptor; send one that a compiler has written, or the text");
  }
  return second;
}

}  // namespace

Result<SchemaPtr> parse(const Source& source) {
  auto file = compile(source.text, source.imports, source.normalize);
  if (file && file->is_printed) file = compile_printed_text(std::move(*file), source.imports);
  if (!file) return tl::unexpected(file.error());
  return std::make_shared<const ProtobufSchema>(std::move(*file));
}

}  // namespace bellwether::schema::protobuf
