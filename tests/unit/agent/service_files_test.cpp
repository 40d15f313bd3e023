// Services in Consul's configuration files (docs/internals/agent.md, AG14).
#include "agent/service_files.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "storage/files/scratch_directory.hpp"

namespace bellwether::agent::service_files_test {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;

class ServiceFilesTest : public testing::Test {
 protected:
  void write(const std::string& name, const std::string& text) { std::ofstream(directory / name) << text; }

  storage::ScratchDirectory scratch;
  const std::filesystem::path directory = scratch.create("bellwether-files-").value();
};

TEST_F(ServiceFilesTest, BothSpellingsMeanTheSame) {
  write("a.json",
        "\xef\xbb\xbf{\"service\":\r\n"
        R"({"name":"a","enable_tag_override":true,
      "check":{"id":"c","http":"https://localhost/","interval":"5s","tls_skip_verify":true}}})");
  write("b.json", R"({"Services":[{"Name":"b","EnableTagOverride":true,
      "Checks":[{"CheckID":"d","HTTP":"https://localhost/","Interval":"5s","TLSSkipVerify":true}]}]})");
  const ServiceFiles files = read_service_files(directory).value();
  EXPECT_EQ(files.check_ids(), (catalog::Registry::CheckIds{{"a", {"c"}}, {"b", {"d"}}}));
  for (const auto& [service, checks] : files.services)
    EXPECT_TRUE(service.has_tag_override && checks.at(0).check.tls_skips_verify) << service.id;
}

TEST_F(ServiceFilesTest, WhatIsIgnoredGetsOneWarning) {
  write("a.json", R"({"datacenter":"dc1","service":{"name":"web","port":1}})");
  write("b.hcl", "service {}");
  write("c.json", R"({"service":{"name":"web","port":2}})");
  write("c.json~", "{");
  write("d.JSON", "{");
  write("empty.json", "\n");
  const ServiceFiles files = read_service_files(directory).value();
  EXPECT_THAT(files.warnings, ElementsAre(HasSubstr("datacenter"), HasSubstr("b.hcl"), HasSubstr("same id"),
                                          HasSubstr("d.JSON")));
  EXPECT_EQ(files.services.at(0).service.port, 2U);
}

TEST_F(ServiceFilesTest, AnErrorNamesTheFileAndTheField) {
  write("a.json", R"({"service":{"name":"a","check":{"id":"c","ttl":"5s"}}})");
  const std::vector<std::pair<std::string, std::string>> cases = {
      {R"({"service":{"name":"b","port":"80"}})", "Port is not a number: remove the quotes"},
      {std::string("\xff\xfe{\0}", 5), "save it as UTF-8"},
      {std::string("{\0}\0", 4), "save it as UTF-8"},
      {R"({"service":{"name":"b","prot":80}})", "prot"},
      {R"({"service":{"name":"b","checks":[{"ttl":"5s","intervall":"1s"}]}})", "intervall"},
      {R"({"service":{"name":"b","check":{"args":["true"],"interval":"1s"}}})", "Args"},
      {R"({"service":{"name":"b","check":{"id":"c","ttl":"5s"}}})", "a.json"},
      {R"({"service":{"port":80}})", "name"},
      {R"({"services":["b"]})", "object"},
      {"{\n\"service\":{,}}", "line 2"},
      {std::string(100'000, '['), "nested"}};
  for (const auto& [text, named] : cases) {
    write("b.json", text);
    const auto files = read_service_files(directory);
    EXPECT_THAT(files ? "" : files.error().what, AllOf(HasSubstr("b.json"), HasSubstr(named)));
  }
}

// A dead service was once offered as healthy, because its check had a file of its own.
TEST_F(ServiceFilesTest, TopLevelChecksJoinTheirServiceOrTheHost) {
  write("a.json", R"({"check":{"id":"port","service_id":"db","tcp":"localhost:1","interval":"1s"}})");
  write("b.json", R"({"service":{"name":"db"},"checks":[{"name":"disk","ttl":"5s"},{}],"check":null})");
  write("c.json", R"({"checks":{"name":"port","ServiceID":"db","ttl":"5s"}})");
  const ServiceFiles files = read_service_files(directory).value();
  EXPECT_THAT(files.flaws, ElementsAre());
  EXPECT_EQ(files.check_ids(), (catalog::Registry::CheckIds{{"db", {"port"}}}));
  EXPECT_EQ(files.services.at(0).checks.at(0).check.id, "disk");
  EXPECT_EQ(files.services.at(1).checks.at(0).check.kind, catalog::Check::Kind::ttl);
}

TEST_F(ServiceFilesTest, AMistakeInATopLevelCheckIsNoErrorAndTakesNoCheckFromAService) {
  write("a.json", R"({"service":{"name":"a","check":{"id":"c","ttl":"5s"}}})");
  std::string many = "[";
  for (int i = 0; i < 16; ++i) many += R"({"ttl":"5s","id":")" + std::to_string(i) + "\"},";
  const std::vector<std::pair<std::string, std::string>> cases = {
      {R"({"id":"x","args":["true"],"interval":"1s"})", "Args"},
      {R"({"id":"x","ttl":"5s","serviceidd":"a"})", "serviceidd"},
      {R"({"id":"x","ttl":"5s","service_id":"b"})", "no file defines"},
      {R"({"id":"c","ttl":"5s"})", "taken"},
      {R"({"id":"serfHealth","ttl":"5s"})", "taken"},
      {R"({"ttl":"5s"})", "name"},
      {"7", "object"},
      {many + "{}]", "15 checks"}};
  for (const auto& [text, named] : cases) {
    write("b.json", R"({"check":)" + text + "}");
    const ServiceFiles files = read_service_files(directory).value();
    EXPECT_THAT(files.flaws, ElementsAre(AllOf(HasSubstr("b.json"), HasSubstr(named))));
    EXPECT_EQ(files.check_ids(), (catalog::Registry::CheckIds{{"a", {"c"}}}));
  }
}

TEST_F(ServiceFilesTest, NoCheckOfAServiceIsDropped) {
  std::string checks = R"({"service_id":"a","tcp":"localhost:1"})";
  for (int i = 0; i < 16; ++i)
    checks += R"(,{"service_id":"a","ttl":"5s","id":")" + std::to_string(i) + "\"}";
  write("a.json", R"({"service":{"name":"a"},"checks":[)" + checks + "]}");
  const ServiceFiles files = read_service_files(directory).value();
  const catalog::Finding unusable = files.services.at(0).checks.at(0).finding.value_or(catalog::Finding());
  EXPECT_EQ(unusable.health, catalog::Health::critical);
  EXPECT_THAT(unusable.output, HasSubstr("Interval"));
  EXPECT_EQ(files.deferred_checks.at(0).checks.at(0).check.id, "15");
  EXPECT_EQ(read_service_files(directory, TopLevelChecks::deferred).value().deferred_checks.size(), 17U);
}

}  // namespace
}  // namespace bellwether::agent::service_files_test
