// Seeded pairs of similar schemas. A small validator, which shares no rule with the comparison, judges the
// verdicts.
#include <cstdint>
#include <random>

#include "cases.hpp"
#include "schema/json/text.hpp"

namespace bellwether::schema::json::cases::property_test {
namespace {

using Kind = Value::Kind;

const std::vector<std::string> scalars = {"null", "true", "0", "1", "2", "1.5", "''", "'a'", "'ab'"};
const std::vector<std::string> type_names = {"null",   "boolean", "integer", "number",
                                             "string", "array",   "object"};

// Each decision depends only on its path. So a variant, which changes a few decisions, leaves the other
// subschemas as they are.
class Generator {
 public:
  explicit Generator(std::uint64_t variant) : variant_(variant) {}

  std::string schema_at(std::uint64_t path, int depth, bool may_refer) const {
    if (may_refer && pick(path, 0, 8) == 0) return "{'$ref':'#'}";
    if (pick(path, 1, 10) == 0) return pick(path, 2, 2) == 0 ? "true" : "false";
    std::string members;
    for (std::uint64_t i = pick(path, 3, 3) + 1; i > 0; --i)
      add_to_list(members, keyword_at(mix(path, 10 + i), depth), ",");
    return "{" + members + "}";
  }

 private:
  static std::uint64_t mix(std::uint64_t path, std::uint64_t step) {
    const std::uint64_t product = (path ^ (path >> 29) ^ (step << 32) ^ step) * 0x9E3779B97F4A7C15 + 1;
    return (product ^ (product >> 32)) * 0xD6E8FEB86659FD93;
  }
  std::uint64_t pick(std::uint64_t path, std::uint64_t step, std::uint64_t count) const {
    const std::uint64_t varied = mix(mix(path, step), variant_);
    return ((variant_ != 0 && (varied >> 40) % 8 == 0 ? varied : mix(path, step)) >> 20) % count;
  }

  std::string keyword_at(std::uint64_t path, int depth) const {
    const std::string number = std::to_string(pick(path, 1, 3));
    const auto inner = [&](std::uint64_t step, bool may_refer) {
      return schema_at(mix(path, step), depth - 1, may_refer);
    };
    switch (pick(path, 0, depth > 0 ? 16 : 8)) {
      case 0:
      case 1:
        return "'type':'" + type_names[pick(path, 2, type_names.size())] + "'";
      case 2:
        return "'enum':[" + scalars[pick(path, 2, scalars.size())] + "," +
               scalars[pick(path, 3, scalars.size())] + "]";
      case 3:
        return "'minimum':" + number;
      case 4:
        return "'exclusiveMaximum':" + number;
      case 5:
        return "'maxLength':" + number;
      case 6:
        return "'minItems':" + number;
      case 7:
        return pick(path, 2, 2) == 0 ? "'required':['a']" : "'required':['b']";
      case 8:
        return "'properties':{'a':" + inner(4, true) + (number == "0" ? "" : ",'b':" + inner(5, true)) + "}";
      case 9:
        return "'additionalProperties':" + inner(4, true);
      case 10:
        return "'items':" + inner(4, true);
      case 11:
        return "'prefixItems':[" + inner(4, true) + "]";
      case 12:
        return "'not':" + inner(4, false);
      default:
        return std::string(number == "0"   ? "'allOf'"
                           : number == "1" ? "'anyOf'"
                                           : "'oneOf'") +
               ":[" + inner(4, false) + "," + inner(5, false) +
               (pick(path, 2, 3) == 0 ? "," + inner(6, false) : "") + "]";
    }
  }

  std::uint64_t variant_;
};

std::string random_value(std::mt19937& random, int depth) {
  const auto kind = depth > 0 ? random() % 4 : 0;
  if (kind == 0) return scalars[random() % scalars.size()];
  std::string list;
  for (const std::string name : {"'a':", "'b':", "'c':"}) {
    if (random() % 2 == 0) add_to_list(list, (kind == 1 ? "" : name) + random_value(random, depth - 1), ",");
  }
  return kind == 1 ? "[" + list + "]" : "{" + list + "}";
}

bool is_valid(const Value& value, const Value& schema, const Value& root);

bool has_type(const Value& value, const std::string& name) {
  if (name == "integer") return value.kind == Kind::number && value.text.find('.') == std::string::npos;
  constexpr std::string_view names[] = {"null", "boolean", "number", "string", "array", "object"};
  return name == names[static_cast<int>(value.kind)];
}

bool are_children_valid(const Value& value, const Value& schema, const Value& root) {
  const bool is_array = value.kind == Kind::array;
  const Value* listed = schema.find(is_array ? "prefixItems" : "properties");
  for (std::size_t i = 0; i < value.children.size(); ++i) {
    const Value* inner = listed ? listed->find(value.children[i].name) : nullptr;
    if (is_array && listed && i < listed->children.size()) inner = &listed->children[i];
    if (!inner) inner = schema.find(is_array ? "items" : "additionalProperties");
    if (inner && !is_valid(value.children[i], *inner, root)) return false;
  }
  return true;
}

bool satisfies(const Value& value, const Value& keyword, const Value& root) {
  const std::string& name = keyword.name;
  const auto count = [&](const auto& test) {
    return static_cast<std::size_t>(std::count_if(keyword.children.begin(), keyword.children.end(), test));
  };
  const auto accepts = [&](const Value& branch) { return is_valid(value, branch, root); };
  if (name == "$ref") return accepts(root);
  if (name == "type") return has_type(value, keyword.text);
  if (name == "enum")
    return count([&](const Value& one) { return one.kind == value.kind && one.text == value.text; }) > 0;
  if (name == "minimum")
    return value.kind != Kind::number || std::stod(value.text) >= std::stod(keyword.text);
  if (name == "exclusiveMaximum")
    return value.kind != Kind::number || std::stod(value.text) < std::stod(keyword.text);
  if (name == "maxLength") return value.kind != Kind::string || value.text.size() <= std::stoul(keyword.text);
  if (name == "minItems")
    return value.kind != Kind::array || value.children.size() >= std::stoul(keyword.text);
  if (name == "required")
    return value.kind != Kind::object || value.find(keyword.children[0].text) != nullptr;
  if (name == "not") return !accepts(keyword);
  if (name == "allOf") return count(accepts) == keyword.children.size();
  // SR11 compares a `oneOf` as if its branches could overlap.
  return (name != "anyOf" && name != "oneOf") || count(accepts) > 0;
}

bool is_valid(const Value& value, const Value& schema, const Value& root) {
  if (schema.kind == Kind::boolean) return schema.is_true();
  for (const Value& keyword : schema.children) {
    if (!satisfies(value, keyword, root)) return false;
  }
  return are_children_valid(value, schema, root);
}

Document document_of(const std::string& text) { return read_document(with_quotes(text), "").value(); }

TEST(JsonSchemaProperties, ACompatibleReaderAcceptsWhatTheWriterAllows) {
  std::mt19937 random(1);
  std::vector<Document> values;
  for (const std::string& scalar : scalars) values.push_back(document_of(scalar));
  for (int i = 0; i < 100; ++i) values.push_back(document_of(random_value(random, 1 + i % 3)));
  int compatible_pairs = 0;
  int incompatible_pairs = 0;
  for (std::uint64_t seed = 1; seed <= 3000; ++seed) {
    const std::string writer = Generator(0).schema_at(seed, 3, false);
    const std::string reader = Generator(seed).schema_at(seed, 3, false);
    if (writer == reader) continue;
    const std::string found = verdict(writer, reader);
    if (found != compatible) {
      ASSERT_THAT(found, testing::StartsWith("#")) << writer << "\n" << reader;
      ++incompatible_pairs;
      continue;
    }
    ++compatible_pairs;
    const Document written = document_of(writer);
    const Document read = document_of(reader);
    for (const Document& value : values) {
      ASSERT_TRUE(!is_valid(*value, *written, *written) || is_valid(*value, *read, *read))
          << writer << "\n"
          << reader << "\n"
          << canonical_text(*value);
    }
  }
  EXPECT_GT(compatible_pairs, 300);
  EXPECT_GT(incompatible_pairs, 300);
}

TEST(JsonSchemaProperties, ASchemaStaysCompatibleWhenItMovesIntoAnImportOrABranch) {
  for (std::uint64_t seed = 1; seed <= 1000; ++seed) {
    const std::string text = Generator(0).schema_at(seed, 3, false);
    SCOPED_TRACE(text);
    const auto original = parsed(text);
    const auto moved = parsed("{'$ref':'a'}", {{"a", text}});
    ASSERT_EQ(verdict_of(original, moved), compatible);
    ASSERT_EQ(verdict_of(moved, original), compatible);
    ASSERT_EQ(verdict_of(original, parsed("{'anyOf':[{'type':'null'},{'$ref':'a'}]}", {{"a", text}})),
              compatible);
    const std::string& canonical = original.value()->canonical_form();
    ASSERT_EQ(parsed(canonical).value()->canonical_form(), canonical);
  }
}

}  // namespace
}  // namespace bellwether::schema::json::cases::property_test
