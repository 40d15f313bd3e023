// Seeded mutations of one schema and one value, which use every kind of type.
#include <nlohmann/json.hpp>
#include <random>

#include "schemas.hpp"

namespace bellwether::schema::avro::test::mutation_test {

const std::string order = record(
    "a.R",
    field("id", "{'type':'long','logicalType':'timestamp-micros'}", ",'default':1,'aliases':['key']") + "," +
        field("state", enumeration("b.E", "'A','B'", ",'default':'A','aliases':['F']"), ",'default':'B'") +
        "," +
        field("price", fixed("F", 2, ",'namespace':'','logicalType':'decimal','precision':4,'scale':1")) +
        "," +
        field("tags", map_of(array_of("['string','float','boolean','bytes']")), ",'default':{'k':[1.5e9]}") +
        "," + field("next", "['null','R','b.E','F']", ",'default':null,'order':'ignore'"),
    ",'doc':'d'");

std::string value_with_next(const std::string& next) {
  return zigzag(1'700'000'000'000'000) + zigzag(1) + "12" + zigzag(1) + with_length("k") + zigzag(4) +
         zigzag(0) + with_length("text") + zigzag(1) + "1234" + zigzag(2) + "\1" + zigzag(3) +
         with_length("b") + zigzag(0) + zigzag(0) + next;
}
const std::string value = value_with_next(zigzag(1) + value_with_next(zigzag(0)));

// Replaces one string of the text by another, or by a name that is special to the parser.
std::string mutated(std::string text, std::mt19937& random) {
  std::vector<std::string> words = {"", "int", "double", "error", "a.int", ".F", "a.F", "b.R", "union", "x"};
  std::vector<std::pair<std::size_t, std::size_t>> places;
  for (std::size_t begin = text.find('\''); begin != std::string::npos;) {
    const std::size_t end = text.find('\'', ++begin);
    places.emplace_back(begin, end - begin);
    words.push_back(text.substr(begin, end - begin));
    begin = text.find('\'', end + 1);
  }
  const auto [begin, length] = places[random() % places.size()];
  return text.replace(begin, length, words[random() % (random() % 2 ? 10 : words.size())]);
}

TEST(AvroMutations, TheReturnedTextIsTheSameSchema) {
  std::mt19937 random(1);
  int accepted = 0;
  for (int round = 0; round < 3'000; ++round) {
    const std::string text = mutated(round % 2 ? order : mutated(order, random), random);
    const auto schema = try_parse(text);
    if (!schema) continue;
    SCOPED_TRACE(text);
    ++accepted;
    const SchemaPtr again = parsed((*schema)->text());
    ASSERT_EQ(again->canonical_form(), (*schema)->canonical_form());
    ASSERT_EQ(again->decode(value).json, (*schema)->decode(value).json);
    // A field whose alias names another field makes a schema unable to read even itself.
    ASSERT_EQ(again->incompatibilities_with(**schema).value(),
              (*schema)->incompatibilities_with(**schema).value());
  }
  EXPECT_GT(accepted, 500);
  EXPECT_LT(accepted, 2'500);
}

TEST(AvroMutations, EveryTruncatedValueIsAnErrorBesideAPrefixOfTheText) {
  const SchemaPtr schema = parsed(order);
  const Decoded whole = schema->decode(value);
  ASSERT_EQ(whole.error, std::nullopt);
  for (std::size_t length = 0; length < value.size(); ++length) {
    const Decoded decoded = schema->decode(value.substr(0, length));
    EXPECT_THAT(decoded.error, testing::Optional(mentions("ends too early")));
    EXPECT_THAT(whole.json, testing::StartsWith(decoded.json));
  }
}

TEST(AvroMutations, ADamagedValueIsValidJsonOrAnError) {
  const SchemaPtr schema = parsed(order);
  std::mt19937 random(2);
  int errors = 0;
  for (int round = 0; round < 3'000; ++round) {
    std::string payload = value;
    for (int change = 0; change <= round % 8; ++change) {
      const std::size_t at = random() % payload.size();
      payload[at] = static_cast<char>(random());
    }
    const Decoded decoded = schema->decode(payload);
    errors += decoded.error ? 1 : 0;
    ASSERT_TRUE(decoded.error || nlohmann::json::accept(decoded.json)) << decoded.json;
  }
  EXPECT_GT(errors, 1'500);
  EXPECT_LT(errors, 2'900);
}

}  // namespace bellwether::schema::avro::test::mutation_test
