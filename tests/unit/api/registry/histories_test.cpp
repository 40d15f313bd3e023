// Seeded histories of clients that register, delete and read at three members (SR3 to SR6).
#include <algorithm>
#include <list>
#include <map>
#include <set>

#include "api/registry/view.hpp"
#include "simulated_cluster.hpp"

namespace bellwether::registry::histories_test {
namespace {

// The records have fields of the types int and long, so their compatibility needs none of the code under test.
bool can_read(const json& reader, const json& writer) {
  return std::ranges::all_of(reader["fields"], [&](const json& field) {
    for (const json& written : writer["fields"]) {
      if (written["name"] == field["name"])
        return written["type"] == field["type"] || field["type"] == "long";
    }
    return field.contains("default");
  });
}

SchemaId first_choice_of(std::string_view fingerprint) {
  std::uint64_t front = 0;
  for (const char byte : fingerprint.substr(0, 8)) front = front * 256 + static_cast<unsigned char>(byte);
  return static_cast<SchemaId>(200'000 + front % 800'000);
}

class History {
 public:
  explicit History(unsigned seed)
      : cluster(seed,
                [this](const auto& before, const auto& after) { check_change(View(before), View(after)); }),
        is_full_(seed % 2 == 0) {}

  void run() {
    if (is_full_) complete(0, HttpMethod::put, "/config", {{"compatibility", "FULL_TRANSITIVE"}});
    state::Store backup = cluster.store();
    for (int step = 0; step < 1500; ++step) {
      const std::size_t choice = cluster.below(600);
      if (choice < 2) {
        calls_.clear();
        cluster.restore(backup);
        ++restores;
      } else if (choice < 6) {
        backup = cluster.store();
      } else if (choice < 14 && !calls_.empty()) {
        calls_.pop_front();
      } else if (choice < 250 && calls_.size() < 8) {
        begin_random_call();
      } else {
        cluster.advance();
      }
      calls_.remove_if([this](const Asked& asked) { return check_response(asked); });
    }
    for (std::size_t member = 0; member < 3; ++member)
      complete(member, HttpMethod::post, "/subjects/last" + std::to_string(member) + "/versions",
               part_record());
    for (const Asked& asked : calls_) EXPECT_TRUE(check_response(asked)) << "a call has no response";
  }

  SimulatedCluster cluster;
  std::set<int> codes;
  int restores = 0;
  int registrations = 0;

 private:
  struct Asked {
    Pending pending;
    // This is set for a read by id.
    SchemaId id = 0;
    // The id has had its text since the read began.
    bool must_find = false;
    // This is set for a registration.
    json sent = nullptr;
  };
  struct Meaning {
    std::string text, with_references, fingerprint;
    int restores = 0;
  };

  void complete(std::size_t member, HttpMethod method, const std::string& target, const json& body) {
    cluster.has_faults = false;
    const Pending pending = cluster.begin(member, method, target, body);
    while (cluster.advance()) continue;
    EXPECT_EQ(pending.code(), 200);
    cluster.has_faults = true;
  }

  json random_record() {
    std::vector<json> fields;
    for (const char* name : {"x", "y"}) {
      const std::size_t kind = cluster.below(6);
      if (kind < 2) continue;
      fields.push_back(avro_field(name, kind == 2 ? "long" : "int"));
      if (kind != 3) fields.back()["default"] = 0;
    }
    if (cluster.below(2) == 0) return avro_record("", fields);
    fields.push_back(optional_field("part", "Part"));
    return with(avro_record("", fields), reference_to("Part", "part", cluster.below(2) == 0 ? -1 : 1));
  }

  void begin_random_call() {
    const std::size_t member = cluster.below(3), kind = cluster.below(10);
    const std::string subject = std::array{"a", "b", "part"}.at(cluster.below(3));
    const std::string path = "/subjects/" + subject;
    if (kind < 5) {
      const json sent = subject == "part" ? part_record(std::to_string(cluster.below(4))) : random_record();
      calls_.push_back(
          {.pending = cluster.begin(member, HttpMethod::post, path + "/versions", sent), .sent = sent});
    } else if (kind < 8 || meanings_.empty()) {
      const std::string what = std::array{"", "/versions/latest", "/versions/1"}.at(cluster.below(3));
      const std::string query = cluster.below(2) == 0 ? "?permanent=true" : "";
      calls_.push_back({.pending = cluster.begin(member, HttpMethod::remove, path + what + query)});
    } else {
      const auto position = static_cast<std::ptrdiff_t>(cluster.below(meanings_.size()));
      const SchemaId id = kind == 8 ? newest_ : std::next(meanings_.begin(), position)->first;
      calls_.push_back(
          {.pending = cluster.begin(member, HttpMethod::get, "/schemas/ids/" + std::to_string(id)),
           .id = id,
           .must_find = View(cluster.store()).schema(id).has_value()});
    }
  }

  // Returns false if the call is still in flight.
  bool check_response(const Asked& asked) {
    const int code = asked.pending.code();
    if (code == 0) return false;
    codes.insert(code);
    EXPECT_FALSE(asked.must_find && code == 40403) << "the id " << asked.id << " exists";
    if (code != 200 || (asked.id == 0 && asked.sent.is_null())) return true;
    const std::string text = asked.pending.body()["schema"].get<std::string>();
    EXPECT_EQ(text, meanings_[asked.id != 0 ? asked.id : asked.pending.id()].text);
    if (asked.id == 0) {
      EXPECT_EQ(json::parse(text), json::parse(asked.sent["schema"].get<std::string>()));
    }
    return true;
  }

  void check_change(const View& before, const View& after) {
    after.visit_subjects("", [&](std::string_view subject, std::span<const Version> versions) {
      for (const Version& version : versions) {
        check_meaning(after, version);
        const auto old = before.version(subject, version.number);
        if (!old) check_new_version(before, after, subject, version);
        EXPECT_TRUE(!old || (old->id == version.id && (version.is_deleted || !old->is_deleted)));
      }
      return true;
    });
    for (Asked& asked : calls_) asked.must_find = asked.must_find && after.schema(asked.id);
  }

  // No reference dangles, and an id has one schema. Only two that begin at the same id may share it across a restore.
  void check_meaning(const View& view, const Version& version) {
    const auto stored = view.schema(version.id);
    ASSERT_TRUE(stored);
    Meaning now{std::string(stored->text), std::string(stored->text),
                std::string(view.fingerprint(version.id)), restores};
    for (const Reference& reference : stored->references) {
      const auto target = view.version(reference.subject, reference.version);
      ASSERT_TRUE(target && view.schema(target->id)) << "a reference dangles";
      EXPECT_TRUE(version.is_deleted || !target->is_deleted) << "a live version refers to a deleted one";
      now.with_references += view.schema(target->id)->text;
    }
    const Meaning& known = meanings_.try_emplace(version.id, now).first->second;
    const bool is_collision = known.restores < restores && known.fingerprint != now.fingerprint &&
                              first_choice_of(known.fingerprint) == first_choice_of(now.fingerprint);
    EXPECT_TRUE(is_collision || known.with_references == now.with_references)
        << "two schemas have " << version.id;
    meanings_[version.id] = now;
  }

  void check_new_version(const View& before, const View& after, std::string_view subject,
                         const Version& version) {
    newest_ = version.id;
    ++registrations;
    const json added = json::parse(after.schema(version.id).value().text);
    const std::vector<Version> earlier = before.versions(subject);
    for (const Version& old : earlier) {
      EXPECT_LT(old.number, version.number);
      if (old.is_deleted) continue;
      EXPECT_NE(old.id, version.id) << "a retry has added a version";
      if (!is_full_ && &old != latest_live(earlier)) continue;
      const json other = json::parse(before.schema(old.id).value().text);
      EXPECT_TRUE(can_read(added, other) && (!is_full_ || can_read(other, added)))
          << other << " and " << added;
    }
  }

  const bool is_full_;
  std::list<Asked> calls_;
  std::map<SchemaId, Meaning> meanings_;
  SchemaId newest_ = 0;
};

TEST(Histories, KeepIdsCompatibilityAndReferences) {
  std::set<int> codes;
  int conflicts = 0, lost_responses = 0, restores = 0, registrations = 0;
  for (unsigned seed = 1; seed <= 60 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    History history(seed);
    history.run();
    codes.merge(history.codes);
    conflicts += history.cluster.conflicts;
    lost_responses += history.cluster.lost_responses;
    restores += history.restores;
    registrations += history.registrations;
  }
  // The histories are worth something only if these things happen in them.
  EXPECT_GT(std::min({conflicts, lost_responses, restores, registrations}), 100);
  EXPECT_THAT(codes, testing::IsSupersetOf(
                         {200, 409, 40403, 40404, 40405, 40406, 40407, 42201, 42206, 50301, 50401}));
}

}  // namespace
}  // namespace bellwether::registry::histories_test
