#include "schema/json/parse.hpp"

#include <algorithm>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/assert.hpp"
#include "schema/json/comparison.hpp"
#include "schema/json/graph.hpp"
#include "schema/json/text.hpp"
#include "schema/json_spelling.hpp"

namespace bellwether::schema::json {
namespace {

std::size_t memory_of(const Value& value) {
  constexpr std::size_t allocation_bytes = 16;
  std::size_t bytes =
      value.name.size() + value.text.size() + allocation_bytes + value.children.capacity() * sizeof(Value);
  for (const Value& child : value.children) bytes += memory_of(child);
  return bytes;
}

class JsonSchema final : public Schema {
 public:
  Result<void> load(const Source& source) {
    const std::string own_text = source.is_lenient ? as_standard_json(source.text) : source.text;
    if (auto added = add_document(own_text, ""); !added) return added;
    for (const Import& import : source.imports) {
      if (auto added = add_document(as_standard_json(import.text), import.name); !added) return added;
    }
    const auto root = build_graph(documents_, nodes_, source.is_lenient);
    if (!root) return std::unexpected(root.error());
    root_ = *root;
    text_ = minified(own_text);
    canonical_form_ = canonical_text(*documents_.front());
    return {};
  }

  Format format() const override { return Format::json; }
  const std::string& canonical_form() const override { return canonical_form_; }
  const std::string& text() const override { return text_; }
  Outline outline() const override {
    const Digest spelling = digest_of_key_order(text_, {});
    return {.content = digest_of(canonical_form_),
            .spelling = spelling,
            .is_normalized = spelling == digest_of_key_order(canonical_form_, {})};
  }
  // The nodes' lists point to the values, and take at most as much again.
  std::size_t memory_bytes() const override {
    constexpr std::size_t overhead_bytes = 2048;
    std::size_t bytes =
        overhead_bytes + text_.capacity() + canonical_form_.capacity() + nodes_.size() * sizeof(Node);
    for (const Document& document : documents_) bytes += 2 * memory_of(*document);
    return bytes;
  }
  Decoded decode(std::string_view payload) const override { return decode_message(payload); }

  Result<std::vector<std::string>> incompatibilities_with(const Schema& writer) const override {
    BELLWETHER_ASSERT(writer.format() == Format::json);
    const auto& written = static_cast<const JsonSchema&>(writer);
    std::vector<std::string> lines;
    // A schema is compatible with itself, whatever the comparison would cost.
    if (has_documents_of(written)) return lines;
    Comparison comparison;
    const Problems problems = comparison.check({&written.root_, 1}, *root_);
    if (const auto excess = comparison.budget().excess()) {
      return failure(std::errc::invalid_argument,
                     "the comparison of the two schemas " + *excess +
                         "; simplify them, or register this version while the level is NONE");
    }
    for (const Problem& problem : problems.list()) {
      std::string line = problem.text();
      if (std::find(lines.begin(), lines.end(), line) == lines.end()) lines.push_back(std::move(line));
    }
    return lines;
  }

 private:
  Result<void> add_document(std::string_view json_text, std::string_view name) {
    auto document = read_document(json_text, name);
    if (!document) return std::unexpected(document.error());
    documents_.push_back(std::move(*document));
    return {};
  }

  bool has_documents_of(const JsonSchema& other) const {
    return std::equal(documents_.begin(), documents_.end(), other.documents_.begin(), other.documents_.end(),
                      [](const Document& left, const Document& right) {
                        return left->name == right->name && std::is_eq(compare(*left, *right));
                      });
  }

  // The main document comes first, and the imports follow it.
  std::vector<Document> documents_;
  std::deque<Node> nodes_;
  const Node* root_ = nullptr;
  std::string text_;
  std::string canonical_form_;
};

}  // namespace

Result<SchemaPtr> parse(const Source& source) {
  auto parsed = std::make_shared<JsonSchema>();
  if (const auto loaded = parsed->load(source); !loaded) return std::unexpected(loaded.error());
  return SchemaPtr(std::move(parsed));
}

}  // namespace bellwether::schema::json
