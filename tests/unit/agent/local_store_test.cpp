// The agent's private store and its file (docs/internals/agent.md, AG1, AG2 and AG14).
#include "agent/local_store.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <variant>

#include "../service/held_work.hpp"
#include "agent/announcer.hpp"
#include "agent/host_service.hpp"
#include "api/consul/registration.hpp"
#include "memory_folder.hpp"

namespace bellwether::agent::local_store_test {
namespace {

using catalog::Health;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// The result is empty until the change is acknowledged, and then "ok" or the error.
using Verdict = std::shared_ptr<std::string>;

catalog::Registry::Definition defined(const std::string& json) {
  return std::get<consul::ServiceRegistration>(consul::read_service(json));
}

class LocalStoreTest : public testing::Test {
 protected:
  LocalStoreTest() { start({}); }

  void start(SavedState saved) {
    const LocalStore::Surroundings surroundings{
        *folder, disk, workers, [this] { return now_ms; },
        [this](const std::string& text) { warnings.push_back(text); }};
    store = std::make_unique<LocalStore>(surroundings, std::move(saved));
    host = std::make_unique<HostService>(options, *store, nullptr);
    registry = std::make_unique<catalog::Registry>(*host);
  }
  // Returns what a power cut would leave.
  SavedState saved() {
    storage::memory::MemoryFolder left(files.durable());
    return decode_state(storage::read_text(*left.folder(), state_file_name).value().value_or("")).value();
  }
  static catalog::Registry::Done into(const Verdict& verdict) {
    return [verdict](const auto& done) { *verdict = done ? "ok" : done.error().message; };
  }
  Verdict begin_to_add(const std::string& json) {
    auto verdict = std::make_shared<std::string>();
    auto [service, checks] = defined(json);
    registry->add(std::move(service), std::move(checks), {}, {}, "127.0.0.1", {}, into(verdict));
    return verdict;
  }
  std::string add(const std::string& json) {
    const Verdict verdict = begin_to_add(json);
    disk.run_all();
    return *verdict;
  }
  std::string report(const std::string& check, Health health, const std::string& output = "") {
    const auto verdict = std::make_shared<std::string>();
    registry->report(check, {health, output}, "127.0.0.1", {}, into(verdict));
    return *verdict;
  }
  std::string redefine(std::vector<catalog::Registry::Definition> wanted,
                       catalog::Registry::CheckIds former) {
    const auto verdict = std::make_shared<std::string>();
    registry->redefine(std::move(wanted), std::move(former), {}, into(verdict));
    disk.run_all();
    return *verdict;
  }
  void let_pass(std::uint64_t ms) {
    now_ms += ms;
    store->tick();
    disk.run_all();
  }
  // Returns each service's id, with a + or a - for each of its checks.
  std::vector<std::string> services() {
    std::vector<std::string> lines;
    for (const catalog::Instance& instance : instances_in(store->snapshot())) {
      lines.push_back(instance.service.id);
      for (const auto& state : instance.states)
        lines.back() += state.finding.health == Health::passing ? '+' : '-';
    }
    return lines;
  }

  const std::string web = R"({"Name":"web","Check":{"TTL":"8s","Status":"passing"}})";
  storage::memory::MemoryFolder files;
  std::unique_ptr<storage::Folder> folder = files.folder();
  service::HeldWork disk;
  service::WorkService workers;
  std::uint64_t now_ms = 1'000;
  std::vector<std::string> warnings;
  Options options;
  std::unique_ptr<LocalStore> store;
  std::unique_ptr<HostService> host;
  std::unique_ptr<catalog::Registry> registry;
};

TEST_F(LocalStoreTest, ARegistrationIsNeitherSeenNorAcknowledgedBeforeItIsDurable) {
  const Verdict first = begin_to_add(web);
  const Verdict second = begin_to_add(R"({"Name":"db"})");
  store->tick();
  EXPECT_EQ(*first + *second, "");
  EXPECT_THAT(services(), IsEmpty());
  disk.run_all();
  EXPECT_EQ(*first + *second, "okok");
  start(saved());
  EXPECT_THAT(services(), ElementsAre("db", "web+"));
}

TEST_F(LocalStoreTest, OnAFullDiskAStatusCountsAndARegistrationChangesNothing) {
  add(web);
  files.fail_writes(std::errc::no_space_on_device);
  EXPECT_EQ(report("service:web", Health::critical), "ok");
  EXPECT_THAT(add(R"({"Name":"db","Check":{"TTL":"24h","Status":"passing"}})"), HasSubstr("cannot save"));
  let_pass(6'000);
  EXPECT_THAT(services(), ElementsAre("web-"));
  EXPECT_EQ(store->snapshot().sessions().size(), 1U);
  EXPECT_EQ(warnings.size(), 1U);
  EXPECT_TRUE(store->is_settled());
}

TEST_F(LocalStoreTest, ATtlCheckFailsWithoutReportsAndTheHistoryDoesNotGrow) {
  add(web);
  let_pass(9'000);
  report("service:web", Health::passing);
  let_pass(9'999);
  EXPECT_THAT(services(), ElementsAre("web+"));
  let_pass(1);
  EXPECT_THAT(services(), ElementsAre("web-"));
  const Revision version = store->version();
  let_pass(1);
  EXPECT_EQ(store->snapshot().compacted(), store->snapshot().revision());
  EXPECT_EQ(store->version(), version);
  start(saved());
  EXPECT_THAT(services(), ElementsAre("web-"));
}

TEST_F(LocalStoreTest, ARestartGivesASilentCheckThirtySecondsAndNotItsWholeTtl) {
  add(R"({"Name":"cron","Check":{"TTL":"800s","Status":"passing"}})");
  let_pass(500'000);
  report("service:cron", Health::passing);
  let_pass(900'000);
  start(saved());
  let_pass(99'000);
  start(saved());
  let_pass(29'000);
  EXPECT_THAT(services(), ElementsAre("cron+"));
  let_pass(1'000);
  EXPECT_THAT(services(), ElementsAre("cron-"));
}

TEST_F(LocalStoreTest, AfterARebootAllChecksAreCritical) {
  add(R"({"Name":"web","Checks":[{"TTL":"1h","Status":"passing"},
                                 {"TCP":"localhost:1","Interval":"1s","Status":"passing"}]})");
  SavedState state = saved();
  forget_statuses(state);
  start(std::move(state));
  EXPECT_THAT(services(), ElementsAre("web--"));
}

TEST(StateFile, OnlyTwoKnownAndDifferentBootIdsMeanAReboot) {
  const auto has_rebooted = [](const std::vector<std::string>& boots) {
    SavedState state;
    for (const std::string& boot : boots) {
      enter_boot(state, boot);
      state = decode_state(encode_state(state)).value();
    }
    return state.notes.has_rebooted;
  };
  EXPECT_FALSE(has_rebooted({"a", "a"}));
  EXPECT_FALSE(has_rebooted({"a", ""}));
  EXPECT_FALSE(has_rebooted({"a", "", "b"}));
  EXPECT_TRUE(has_rebooted({"a", "b"}));
  EXPECT_TRUE(has_rebooted({"a", "b", "b"})) << "a restart before the sessions have ended";
}

// Consul keeps such a service, too, unless a reload has found the file again in between.
TEST_F(LocalStoreTest, AServiceBelongsToWhoeverHasDefinedItLast) {
  const catalog::Registry::CheckIds former{{"web", {"service:web"}}};
  redefine({defined(web)}, {});
  add(web);
  start(saved());
  redefine({}, former);
  EXPECT_THAT(services(), ElementsAre("web+"));
  redefine({defined(web)}, {});
  redefine({}, former);
  EXPECT_THAT(services(), IsEmpty());
}

TEST_F(LocalStoreTest, ChecksForTheHostAndForAProgramsServiceComeAndGoAlone) {
  const auto checks_for = [](const std::string& id) {
    auto definition = defined(R"({"Name":"any","Check":{"TTL":"1h","CheckID":"of-)" + id + "\"}}");
    definition.service = {};
    definition.service.id = id;
    return definition;
  };
  add(web);
  std::vector<catalog::Instance> instances = instances_in(store->snapshot());
  withhold_unchecked(instances, {{"web", {"of-web"}}});
  EXPECT_THAT(instances, IsEmpty());
  ASSERT_EQ(redefine({checks_for(""), checks_for("web"), checks_for("absent")}, {}), "ok");
  EXPECT_THAT(services(), ElementsAre("-", "web-+"));
  ASSERT_EQ(redefine({}, {}), "ok");
  EXPECT_THAT(services(), ElementsAre("web+"));
}

TEST_F(LocalStoreTest, EachDamagedByteOfTheFileIsNoticedOrHarmless) {
  add(web);
  const std::string text = encode_state(saved());
  for (std::size_t at = 0; at < text.size(); ++at) {
    std::string damaged = text;
    damaged[at] = static_cast<char>(damaged[at] ^ 1);
    const auto state = decode_state(damaged);
    EXPECT_TRUE(!state || encode_state(*state) == text) << at;
  }
  EXPECT_FALSE(decode_state(""));
}

TEST_F(LocalStoreTest, TheMembersAcceptWhateverTheAgentHasAccepted) {
  EXPECT_THAT(add(R"({"Name":"web","Check":{"CheckID":"serfHealth","TTL":"1s"}})"), HasSubstr("reserved"));
  const std::string long_name(512, 'n');
  ASSERT_EQ(add(R"({"Check":{"TTL":"1h"},"Name":")" + long_name + "\"}"), "ok");
  report("service:" + long_name, Health::warning, std::string("zero\0 and half \xc3", 16));
  std::vector<catalog::Instance> instances = instances_in(store->snapshot());
  const auto read = consul::read_host(announcement_of("192.0.2.1", instances));
  EXPECT_EQ(std::get<catalog::HostState>(read).instances.back().health(), Health::warning);

  // Each of these bytes takes six in JSON.
  instances.front().states.front().finding.output.assign(catalog::Finding::output_bytes_max, '\1');
  instances.resize(400, instances.front());
  EXPECT_LE(announcement_of("192.0.2.1", instances).size(), catalog::host_bytes_max);
}

TEST_F(LocalStoreTest, FilesReplaceOnlyWhatFilesHaveDefinedAndKeepStatuses) {
  const auto with_checks = [](const std::string& name, const std::string& checks) {
    return defined(R"({"Name":")" + name + R"(","Checks":[)" + checks + "]}");
  };
  const std::string kept = R"({"CheckID":"kept","TTL":"1h","Status":"passing"})";
  const std::string moved = R"({"CheckID":"moved","TTL":"1h","Status":"passing"})";
  ASSERT_EQ(redefine({with_checks("a", kept + "," + moved), with_checks("gone", "")}, {}), "ok");
  add(R"({"Name":"a","Check":{"CheckID":"added","TTL":"1h","Status":"passing"}})");
  add(R"({"Name":"own"})");
  report("kept", Health::critical);
  const catalog::Registry::CheckIds former{{"a", {"kept", "moved"}}, {"gone", {}}};
  EXPECT_THAT(redefine({with_checks("b", R"({"CheckID":"added","TTL":"1h"})"), with_checks("a", "")}, former),
              HasSubstr("two checks have the id added"));
  EXPECT_THAT(services(), ElementsAre("a-++", "gone", "own"));
  ASSERT_EQ(redefine({with_checks("a", kept), with_checks("b", moved)}, former), "ok");
  EXPECT_THAT(services(), ElementsAre("a-+", "b+", "own"));
}

}  // namespace
}  // namespace bellwether::agent::local_store_test
