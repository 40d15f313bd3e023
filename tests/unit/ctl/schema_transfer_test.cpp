// Copies and restores of schemas (SR15), between real registries in this process.
#include "../api/registry/fixture.hpp"
#include "ctl/schemas/lone_surrogates.hpp"
#include "ctl/schemas/schema_copy.hpp"
#include "ctl/schemas/schema_restore.hpp"

namespace bellwether::ctl::schema_transfer_test {
namespace {

using nlohmann::json;
using registry::avro_record;
using registry::part_record;
using registry::record_with_part;
using registry::SchemaId;
using registry::with;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class Cluster : public registry::RegistryTest {
 public:
  using RegistryTest::add;
  using RegistryTest::get;
  using RegistryTest::level;
  using RegistryTest::mode;
  using RegistryTest::node;
  using RegistryTest::put;
  using RegistryTest::remove;
  using RegistryTest::revision;
  using RegistryTest::text;
  using RegistryTest::use_token;

  transport::HttpResponse serve(const client::HttpCall& request) {
    const std::map<std::string, http::Method> methods = {{"GET", http::Method::get},
                                                         {"PUT", http::Method::put},
                                                         {"POST", http::Method::post},
                                                         {"DELETE", http::Method::remove}};
    const registry::Pending pending = call(methods.at(request.method), request.target, request.body);
    return {pending.status(), "", pending.response->body};
  }
  RegistryApi api() {
    return {"the cluster", [this](const client::HttpCall& request) { return serve(request); }};
  }
  void import(const std::string& subject, int version, SchemaId id, const json& schema) {
    mode(subject, "IMPORT");
    EXPECT_EQ(add(subject, with(schema, {{"id", id}, {"version", version}})).code(), 200);
    remove("/mode/" + subject);
  }
  json config_of(const std::string& subject) {
    return get("/config/" + subject + "?defaultToGlobal=true").body();
  }
  std::string level_of(const std::string& subject) { return config_of(subject).at("compatibilityLevel"); }
  bool normalizes(const std::string& subject) { return config_of(subject).value("normalize", false); }
  bool resolves(SchemaId id) { return get("/schemas/ids/" + std::to_string(id)).code() == 200; }

 private:
  void TestBody() override {}
};

bool goes_on(double /*share*/) { return true; }

class Copy : public testing::Test {
 protected:
  CopyCounts copy_between(const RegistryApi& from, const RegistryApi& to,
                          CopyRun run = CopyRun::into_cluster) {
    remarks = {};
    const auto contents = read_registry(from, goes_on, remarks);
    const CopyOutcome outcome = copy_schemas(contents.value(), to, run, goes_on, remarks);
    EXPECT_TRUE(outcome.end) << outcome.end.error().what;
    return outcome.counts;
  }
  CopyCounts copy(CopyRun run = CopyRun::into_cluster) {
    return copy_between(source.api(), destination.api(), run);
  }

  // Returns the source as a registry whose responses have `to` in the place of `from`.
  RegistryApi source_with(const std::string& from, const std::string& to) {
    return {"the source", [this, from, to](const client::HttpCall& request) {
              transport::HttpResponse response = source.serve(request);
              for (auto at = response.body.find(from); at != std::string::npos;
                   at = response.body.find(from, at + to.size()))
                response.body.replace(at, from.size(), to);
              return response;
            }};
  }

  Cluster source;
  Cluster destination;
  CopyRemarks remarks;
};

TEST_F(Copy, OtherSubjectsKeepTheirConfigEvenIfTheyAreSoftDeleted) {
  source.put("/config", {{"compatibility", "NONE"}, {"normalize", true}});
  for (const char* subject : {"plain", "strict", "retired"}) source.add(subject, avro_record(subject));
  source.level("strict", "FULL");
  source.remove("/subjects/retired");
  destination.add("foreign", avro_record("foreign"));
  destination.remove("/subjects/foreign");

  const CopyCounts planned = copy(CopyRun::dry);
  EXPECT_EQ(copy(), planned);
  EXPECT_THAT(remarks.warnings, ElementsAre(HasSubstr("get the level NONE and normalize=true in their own")));
  EXPECT_EQ(destination.config_of("foreign"), json({{"compatibilityLevel", "BACKWARD"}}));
  for (const char* subject : {"plain", "strict", "retired"})
    EXPECT_EQ(destination.config_of(subject), source.config_of(subject)) << subject;
  const Revision copied = destination.revision();
  EXPECT_EQ(copy(), CopyCounts{.unchanged = 3});
  EXPECT_EQ(destination.revision(), copied);
}

TEST_F(Copy, TheGlobalConfigIsCopiedUntilTheDestinationHasOtherSubjects) {
  source.level("", "NONE");
  source.add("a", avro_record("a"));
  copy();
  source.level("", "FORWARD");
  copy();
  EXPECT_EQ(destination.level_of(""), "FORWARD");
  EXPECT_EQ(destination.get("/config/a").code(), 40408);
  EXPECT_THAT(remarks.warnings, IsEmpty());
  destination.add("foreign", avro_record("foreign"));
  source.level("", "NONE");
  copy();
  EXPECT_EQ(destination.level_of("foreign"), "FORWARD");
  EXPECT_EQ(destination.level_of("a"), "NONE");
}

TEST_F(Copy, ASubjectOfTheSameNameThatIsNotCopiedKeepsItsLevel) {
  source.level("", "NONE");
  source.add("a", avro_record("theirs"));
  destination.add("a", avro_record("ours"));
  copy();
  EXPECT_EQ(destination.level_of("a"), "BACKWARD");
}

TEST_F(Copy, NormalizeIsTurnedOffForTheCopiedSubjectsAlone) {
  source.put("/config", {{"normalize", false}});
  source.add("a", avro_record("a"));
  destination.put("/config", {{"normalize", true}});
  destination.add("foreign", avro_record("foreign"));
  copy();
  EXPECT_FALSE(destination.normalizes("a"));
  EXPECT_TRUE(destination.normalizes("foreign"));
}

TEST_F(Copy, AnInheritedLevelDoesNotReplaceASubjectsOwn) {
  source.add("a", avro_record("a"));
  copy();
  destination.level("a", "NONE");
  copy();
  EXPECT_EQ(destination.level_of("a"), "NONE");
  EXPECT_THAT(remarks.warnings, Contains(HasSubstr("a keeps its own level NONE")));
}

TEST_F(Copy, ThePrefixOfTheDefaultContextIsRemovedFromSubjectsAndReferences) {
  source.add("part", part_record());
  source.level("part", "FULL");
  source.add("whole", record_with_part(1));
  const RegistryApi prefixed("the source", [this](client::HttpCall request) {
    if (const auto at = request.target.find("%3A.%3A"); at != std::string::npos) request.target.erase(at, 7);
    transport::HttpResponse response = source.serve(request);
    for (const std::string name : {R"("subject":"part")", R"(["part")"}) {
      if (const auto at = response.body.find(name); at != std::string::npos)
        response.body.insert(at + name.size() - 5, ":.:");
    }
    return response;
  });
  ASSERT_THAT(prefixed.subjects().value(), Contains(":.:part"));
  EXPECT_EQ(copy_between(prefixed, destination.api()), (CopyCounts{.versions = 2, .levels = 1}));
  EXPECT_THAT(remarks.problems, IsEmpty());
  EXPECT_EQ(destination.text("/schemas"), source.text("/schemas"));
}

TEST(LoneSurrogates, BecomeEscapesAndPairsStay) {
  EXPECT_EQ(escape_lone_surrogates(R"("\ud83d\ude00 \\ud800 \u00e4 \ud8)"), std::nullopt);
  EXPECT_EQ(escape_lone_surrogates("\\"), std::nullopt);
  EXPECT_EQ(escape_lone_surrogates(R"("\uDC00\ud800\ud83d\ude00\\\ud800")"),
            R"("\\uDC00\\ud800\ud83d\ude00\\\\ud800")");
}

TEST_F(Copy, ASchemaWithALoneSurrogateIsCopiedWithAnEscape) {
  const SchemaId id = source.add("a", avro_record("cut off: #")).id();
  source.add("b", avro_record("b"));
  EXPECT_EQ(copy_between(source_with("#", "\\ud83d"), destination.api()).versions, 2);
  EXPECT_THAT(remarks.warnings, ElementsAre(HasSubstr("a version 1 has a lone surrogate")));
  EXPECT_THAT(destination.text("/schemas/ids/" + std::to_string(id) + "/schema"),
              testing::ContainsRegex(R"(cut off: \\u[dD]83[dD])"));
  EXPECT_EQ(copy_between(source_with("#", "\\ud83d"), destination.api()), CopyCounts{.unchanged = 2});
}

TEST_F(Copy, ASchemaThatIsNotUtf8IsNamedAndTheRestIsCopied) {
  source.add("a", avro_record("#"));
  source.add("b", avro_record("b"));
  EXPECT_EQ(copy_between(source_with("#", "\xe4"), destination.api()).versions, 1);
  EXPECT_THAT(remarks.problems,
              ElementsAre(testing::AllOf(HasSubstr("a version 1 is not copied"), HasSubstr("not UTF-8"))));
}

TEST_F(Copy, EveryRunNamesAVersionThatTheClusterCannotParse) {
  source.add("a", avro_record("a"));
  source.add("b", avro_record("b"));
  const RegistryApi objecting("the cluster", [this](const client::HttpCall& request) {
    transport::HttpResponse response = destination.serve(request);
    if (request.method == "POST" && request.target == "/subjects/a/versions")
      response.body.insert(1, R"("parseError":"no such type\u001b",)");
    return response;
  });
  for (const CopyCounts& expected : {CopyCounts{.versions = 2}, CopyCounts{.unchanged = 2}}) {
    EXPECT_EQ(copy_between(source.api(), objecting), expected);
    EXPECT_THAT(remarks.problems,
                ElementsAre(HasSubstr("a version 1 is stored with its id, but Bellwether "
                                      "cannot parse it: no such type\\x1B. Producers find")));
  }
}

std::string framed(SchemaId id, const std::string& payload = "") {
  std::string field(1, '\0');
  for (int shift = 24; shift >= 0; shift -= 8) field += static_cast<char>(id >> shift);
  return field + payload;
}

class Restore : public testing::Test {
 protected:
  Result<std::size_t> restore_with(const RegistryApi& api) {
    BackupSchemas schemas(backup.node.keys.store);
    for (const std::string& key : keys) schemas.note_message(key, std::nullopt);
    for (const std::string& value : values) schemas.note_message(std::nullopt, value);
    remarks = {};
    TopicSchemas needed = schemas.needed_by("orders");
    needed.is_for_copy = is_copy;
    return restore_schemas(needed, api, goes_on, remarks);
  }
  Result<std::size_t> restore() { return restore_with(cluster.api()); }
  std::string refusal() {
    const Revision before = cluster.revision();
    const auto restored = restore();
    EXPECT_EQ(cluster.revision(), before);
    return restored ? "" : restored.error().what;
  }
  void fill_backup() {
    backup.add("part", part_record());
    backup.add("orders-value", avro_record("first"));
    backup.add("orders-value", record_with_part(1));
    backup.remove("/subjects/orders-value/versions/1");
    backup.level("orders-value", "FULL");
    keys = {framed(backup.add("Key", avro_record("key")).id())};
  }

  bool is_copy = false;
  Cluster backup;
  Cluster cluster;
  std::vector<std::string> keys;
  std::vector<std::string> values;
  CopyRemarks remarks;
};

TEST_F(Restore, AddsTheSubjectsOfTheTopicTheNamedIdsAndTheirReferencesAndNothingElse) {
  fill_backup();
  const std::string expected = backup.text("/schemas?deleted=true");
  backup.add("part", part_record("later"));
  const SchemaId foreign = backup.add("orders-eu-value", avro_record("foreign")).id();
  backup.level("", "NONE");
  values = {"", std::string(3, '\0'), framed(77, "unknown"), "x" + framed(foreign).substr(1)};
  EXPECT_EQ(restore().value(), 4);
  EXPECT_EQ(cluster.text("/schemas?deleted=true"), expected);
  EXPECT_EQ(cluster.level_of("orders-value"), "FULL");
  EXPECT_EQ(cluster.level_of(""), "BACKWARD");
  EXPECT_EQ(cluster.get("/mode/orders-value").code(), 40409);
}

TEST_F(Restore, NeedsNeitherPermissionNorModeIfNothingIsLacking) {
  fill_backup();
  values = {framed(backup.add("payments-value", avro_record("copied")).id())};
  ASSERT_TRUE(restore());
  cluster.remove("/config/orders-value");
  cluster.remove("/subjects/orders-value");
  cluster.mode("", "READONLY");
  cluster.use_token("append=orders");
  EXPECT_EQ(refusal(), "");
}

TEST_F(Restore, WritesNothingWithoutThePermissionOrInTheModeReadOnly) {
  fill_backup();
  cluster.mode("", "READONLY");
  EXPECT_THAT(refusal(), HasSubstr("the registry is in the mode READONLY"));
  cluster.mode("", "READWRITE");
  cluster.mode("part", "READONLY");
  EXPECT_THAT(refusal(), HasSubstr("the subject part is in the mode READONLY"));
  cluster.remove("/mode/part");
  cluster.use_token("manage=orders");
  EXPECT_THAT(refusal(), HasSubstr("operate"));
}

TEST_F(Restore, WritesNothingIfAnIdOrAReferenceIsAnotherSchemaInTheCluster) {
  fill_backup();
  backup.import("orders-key", 1, 7, avro_record("ours"));
  cluster.import("users-value", 1, 7, avro_record("theirs"));
  EXPECT_THAT(refusal(), HasSubstr("the id 7, which the cluster uses for another schema, in users-value"));
  cluster.add("part", part_record("another"));
  backup.remove("/subjects/orders-key");
  backup.remove("/subjects/orders-key?permanent=true");
  EXPECT_THAT(refusal(), HasSubstr("part version 1, which is another schema in the cluster"));
}

// A producer has registered its newest schema in the new cluster, where that is version 1.
TEST_F(Restore, KeepsTheLatestVersionOfASubjectThatHasDiverged) {
  for (const std::string subject : {"orders-value", "Shared"}) {
    backup.add(subject, avro_record(subject + " 1"));
    values.push_back(framed(backup.add(subject, avro_record(subject + " 2")).id()));
    backup.add(subject, avro_record(subject + " 3"));
    cluster.add(subject, avro_record(subject + " 3"));
  }
  const std::string live = cluster.text("/schemas");
  EXPECT_EQ(restore().value(), 3);
  EXPECT_EQ(cluster.text("/schemas"), live);
  EXPECT_TRUE(cluster.resolves(backup.get("/subjects/orders-value/versions/1").id()));
  for (const std::string subject : {"orders-value", "Shared"})
    EXPECT_TRUE(cluster.resolves(backup.get("/subjects/" + subject + "/versions/2").id()));
  EXPECT_EQ(restore().value(), 0);
}

// The owner has permanently deleted two mistaken versions since the backup.
TEST_F(Restore, ACopyBringsBackOnlyTheIdsThatItsMessagesName) {
  cluster.add("orders-value", avro_record("1"));
  backup.add("orders-value", avro_record("1"));
  const SchemaId named = backup.add("orders-value", avro_record("2")).id();
  const SchemaId unused = backup.add("orders-value", avro_record("3")).id();
  is_copy = true;
  EXPECT_EQ(restore().value(), 0);
  values = {framed(named)};
  EXPECT_EQ(restore().value(), 1);
  EXPECT_TRUE(cluster.resolves(named));
  EXPECT_FALSE(cluster.resolves(unused));
  EXPECT_EQ(cluster.text("/subjects/orders-value/versions"), "[1]");
}

TEST_F(Restore, AddsImportedIdsBesideTheDerivedIdsOfTheSameSchemas) {
  backup.import("part", 1, 1, part_record());
  backup.import("orders-value", 1, 2, record_with_part(1));
  cluster.add("part", part_record());
  const SchemaId derived = cluster.add("orders-value", record_with_part(1)).id();
  ASSERT_TRUE(restore());
  EXPECT_TRUE(cluster.resolves(2));
  EXPECT_EQ(cluster.add("orders-value", record_with_part(1)).id(), derived);
}

TEST_F(Restore, TakesEightBytesForAnIntegerUnlessAllSuchFieldsNameASchema) {
  backup.import("A", 1, 1, avro_record("a"));
  backup.import("B", 1, 2, avro_record("b"));
  keys = {framed(1, "abc"), framed(0, "abc"), framed(1, "abd")};
  values = {framed(2, "abc")};
  EXPECT_EQ(restore().value(), 1);
  EXPECT_TRUE(cluster.resolves(2));
}

TEST_F(Restore, ASecondRunFinishesAfterAnOutageAtAnyCall) {
  fill_backup();
  for (int limit = 0;; ++limit) {
    Cluster target;
    int calls = 0;
    const RegistryApi failing("it", [&](const client::HttpCall& request) -> Result<transport::HttpResponse> {
      if (calls++ >= limit) return failure(std::errc::timed_out, "it does not answer");
      return target.serve(request);
    });
    if (restore_with(failing)) break;
    ASSERT_TRUE(restore_with(target.api())) << limit;
    EXPECT_EQ(target.text("/schemas?deleted=true"), backup.text("/schemas?deleted=true")) << limit;
    EXPECT_EQ(target.level_of("orders-value"), "FULL") << limit;
    for (const std::string subject : {"part", "orders-value", "Key"})
      EXPECT_EQ(target.get("/mode/" + subject).code(), 40409) << limit;
  }
}

}  // namespace
}  // namespace bellwether::ctl::schema_transfer_test
