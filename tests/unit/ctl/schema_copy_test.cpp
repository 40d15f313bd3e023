#include "ctl/schemas/schema_copy.hpp"

#include <gmock/gmock.h>

#include <algorithm>
#include <nlohmann/json.hpp>

namespace bellwether::ctl::schema_copy_test {
namespace {

using Json = nlohmann::json;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;

Result<transport::HttpResponse> respond_with(int status, const Json& body) {
  return transport::HttpResponse{status, "", body.dump()};
}

SubjectVersion version_of(const std::string& subject, std::int32_t id,
                          const std::vector<VersionKey>& references = {}) {
  SubjectVersion version{.key = {subject, 1}, .id = id, .schema = {.text = "\"int\""}};
  for (const VersionKey& target : references) version.schema.references.push_back({"name", target});
  return version;
}

std::vector<std::string> subjects_in_order(std::vector<SubjectVersion> versions) {
  std::vector<std::string> subjects;
  for (const SubjectVersion& version : with_references_first(std::move(versions)))
    subjects.push_back(version.key.subject);
  return subjects;
}

TEST(ReferencesFirst, MovesOnlyWhatIsReferenced) {
  EXPECT_THAT(subjects_in_order({version_of("a", 1, {{"d", 1}, {"c", 1}, {"missing", 1}}), version_of("b", 2),
                                 version_of("c", 3), version_of("d", 4, {{"c", 1}})}),
              ElementsAre("c", "d", "a", "b"));
}

TEST(ReferencesFirst, EndsForACycleAndForALongChain) {
  EXPECT_THAT(subjects_in_order({version_of("a", 1, {{"b", 1}}), version_of("b", 2, {{"a", 1}, {"b", 1}})}),
              ElementsAre("b", "a"));
  std::vector<SubjectVersion> chain;
  for (int i = 0; i < 100'000; ++i)
    chain.push_back(version_of(std::to_string(i), 1, {{std::to_string(i + 1), 1}}));
  const auto order = subjects_in_order(std::move(chain));
  EXPECT_EQ(order.front(), "99999");
  EXPECT_EQ(order.back(), "0");
}

TEST(RegistryApi, PagesUntilNoNameIsNew) {
  for (const bool ignores_offset : {false, true}) {
    const std::vector<std::string> names = {"a", "b", "c", "d", "e"};
    int calls = 0;
    const RegistryApi api("it", [&](const client::HttpCall& request) {
      ++calls;
      if (ignores_offset) return respond_with(200, names);
      const auto offset = std::stol(request.target.substr(request.target.find("offset=") + 7));
      return respond_with(200, std::vector(names.begin() + offset, names.begin() + std::min(offset + 2, 5L)));
    });
    EXPECT_THAT(api.subjects().value(), testing::ElementsAreArray(names));
    EXPECT_EQ(calls, ignores_offset ? 2 : 4);
  }
}

TEST(RegistryApi, RefusesResponsesOfAnotherShape) {
  const std::string deep = std::string(100'000, '[') + std::string(100'000, ']');
  for (const std::string& body :
       std::vector<std::string>{"<html>", "null", "7", "[7]", "{}", deep,
                                R"({"subject":"a","version":1,"id":4294967297,"schema":""})",
                                R"({"subject":"a","version":1,"id":1,"schema":"","references":[7]})"}) {
    const RegistryApi api("it", [&](const client::HttpCall&) {
      return transport::HttpResponse{200, "", body};
    });
    EXPECT_THAT(api.subjects().error().what, HasSubstr("like a schema registry"));
    EXPECT_THAT(api.version({"a", 1}, RegistryApi::Deleted::included).error().what,
                HasSubstr("like a schema registry"));
  }
}

// This destination stores each resource under its path. The calls from `fails_from` to `fails_until` fail.
struct Destination {
  std::map<std::string, Json> resources = {{"/mode/b", {{"mode", "READONLY"}}}};
  int calls = 0;
  int writes = 0;
  int fails_from = -1;
  int fails_until = -1;
  bool loses_only_responses = false;
  int interrupted_from = 1'000;
  CopyRemarks remarks = {};

  CopyOutcome copy(CopyRun run = CopyRun::real) {
    RegistryContents contents{{version_of("a", 1), version_of("b", 2, {{"a", 1}}), version_of("c", 3)},
                              {{"", {}}, {"a", {}}, {"b", {}}, {"c", {}}}};
    contents.versions.back().is_deleted = true;
    contents.configs["a"].level = "FULL";
    remarks = {};
    const RegistryApi api("it", [this](const client::HttpCall& request) { return call(request); });
    return copy_schemas(
        contents, api, run, [this](double) { return calls < interrupted_from; }, remarks);
  }

  Result<transport::HttpResponse> call(const client::HttpCall& request) {
    const bool fails = calls >= fails_from && calls <= fails_until;
    ++calls;
    if (!fails) return serve(request);
    if (loses_only_responses) (void)serve(request);
    return failure(std::errc::timed_out, "it does not answer");
  }

  Result<transport::HttpResponse> serve(const client::HttpCall& request) {
    const std::string path = request.target.substr(0, request.target.find('?'));
    if (request.method == "GET") {
      const auto found = resources.find(path);
      const bool is_missing = found == resources.end() || (found->second.contains("deleted") &&
                                                           !request.target.ends_with("deleted=true"));
      return is_missing ? respond_with(404, Json::object()) : respond_with(200, found->second);
    }
    ++writes;
    if (request.method == "PUT") {
      resources[path] = Json::parse(request.body);
    } else if (path.starts_with("/mode/")) {
      resources.erase(path);
    } else if (request.method == "DELETE") {
      resources.at(path)["deleted"] = true;
    } else {
      const std::string subject = path.substr(std::string_view("/subjects/").size(), 1);
      EXPECT_THAT(subjects_in_import(), ElementsAre(subject));
      (resources[path + "/1"] = Json::parse(request.body))["subject"] = subject;
    }
    return respond_with(200, Json::object());
  }

  std::vector<std::string> subjects_in_import() const {
    std::vector<std::string> subjects;
    for (const auto& [path, resource] : resources) {
      if (resource.value("mode", "") == "IMPORT") subjects.push_back(path.substr(path.rfind('/') + 1));
    }
    return subjects;
  }
};

int calls_of_a_copy() {
  Destination destination;
  EXPECT_TRUE(destination.copy().end);
  return destination.calls;
}

TEST(SchemaCopy, WritesOnlyInTheFirstRealRunAndRestoresTheModes) {
  Destination destination;
  const CopyCounts all{.versions = 3, .deletions = 1, .levels = 1};
  EXPECT_EQ(destination.copy(CopyRun::dry).counts, all);
  EXPECT_EQ(destination.writes, 0);
  EXPECT_EQ(destination.copy().counts, all);
  EXPECT_EQ(destination.resources.at("/mode/b").at("mode"), "READONLY");
  EXPECT_FALSE(destination.resources.contains("/mode/a"));
  destination.writes = 0;
  EXPECT_EQ(destination.copy().counts, CopyCounts{.unchanged = 3});
  EXPECT_EQ(destination.writes, 0);
}

TEST(SchemaCopy, AnInterruptAtAnyMomentLeavesNoSubjectInImport) {
  for (int call = 0; call < calls_of_a_copy(); ++call) {
    Destination destination{.interrupted_from = call};
    const CopyOutcome outcome = destination.copy();
    EXPECT_TRUE(!outcome.end || outcome.counts.levels == 1) << call;
    EXPECT_THAT(destination.subjects_in_import(), testing::IsEmpty()) << call;
  }
}

void check_outage(Destination destination) {
  EXPECT_FALSE(destination.copy().end);
  for (const std::string& subject : destination.subjects_in_import())
    EXPECT_THAT(destination.remarks.problems,
                Contains(testing::StartsWith(subject + " may still be in the mode IMPORT")));
  destination.fails_until = -1;
  EXPECT_TRUE(destination.copy().end);
  EXPECT_THAT(destination.remarks.problems, testing::IsEmpty());
  EXPECT_THAT(destination.subjects_in_import(), testing::IsEmpty());
  EXPECT_EQ(destination.copy().counts, CopyCounts{.unchanged = 3});
}

TEST(SchemaCopy, AfterAnOutageAtAnyCallASubjectInImportIsNamedAndTheNextRunFinishes) {
  for (int call = 0; call < calls_of_a_copy(); ++call) {
    for (const int length : {0, 1'000}) {
      SCOPED_TRACE(std::to_string(call) + " + " + std::to_string(length));
      check_outage({.fails_from = call, .fails_until = call + length});
      check_outage({.fails_from = call, .fails_until = call + length, .loses_only_responses = true});
    }
  }
}

}  // namespace
}  // namespace bellwether::ctl::schema_copy_test
