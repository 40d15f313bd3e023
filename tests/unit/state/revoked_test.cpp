// Names whose tokens are refused (docs/internals/security.md, SC17).
#include "state/revoked.hpp"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "protocol/entry_fields.hpp"
#include "state/state_encoding.hpp"
#include "store_samples.hpp"

namespace bellwether::revoked_test {
namespace {

using namespace store_samples;
using Names = state::Revoked::Names;
using Verdict = Outcome::Verdict;

constexpr std::string_view old_secret = "02865edf82c681bf5ec6aeee76c1d473";
constexpr std::string_view new_secret = "f1865edf82c681bf5ec6aeee76c1d473";

Command revoke(std::string_view name, std::vector<std::string_view> secrets, bool drops_others = false) {
  return command::Revoke{name, std::move(secrets), drops_others};
}

constexpr std::string_view zeros = "00000000000000000000000000000000";
constexpr std::string_view ann = "00000000000000000000000000000000 sso:ann";

Command undo(std::string_view name) { return command::Revoke{.name = name, .secrets = {}, .undoes = true}; }

TEST(Revoked, HasANameForEachSecretInUse) {
  Writer writer;
  EXPECT_EQ(writer.run(revoke("billing", {new_secret, old_secret})).verdict, Verdict::done);
  EXPECT_EQ(writer.run(revoke("billing", {old_secret})).verdict, Verdict::done);
  EXPECT_EQ(*writer.store.revoked().names(),
            (Names{std::string(old_secret) + " billing", std::string(new_secret) + " billing"}));
}

TEST(Revoked, NamesOfASecretThatNobodyUsesAreForgotten) {
  Writer writer;
  writer.run(revoke("billing", {old_secret}));
  writer.run(revoke("web", {old_secret, new_secret}));
  writer.run(revoke("batch", {new_secret}, true));
  EXPECT_EQ(*writer.store.revoked().names(),
            (Names{std::string(new_secret) + " batch", std::string(new_secret) + " web"}));
}

// The search skips whole prefixes, and has to drop what a look at each name would drop.
TEST(Revoked, DropsExactlyTheTokensOfOtherSecrets) {
  const std::vector<std::string_view> marks = {"", "0", "01", "02", "1\xff", "\xff", zeros, old_secret};
  for (unsigned kept = 0; kept < 1U << marks.size(); ++kept) {
    state::Revoked revoked;
    for (const char* name : {"a", "b"}) ASSERT_TRUE(revoked.add({.name = name, .secrets = marks}));
    ASSERT_TRUE(revoked.add({.name = "sso:ann", .secrets = {zeros}}));
    command::Revoke next{.name = "a", .secrets = {}, .drops_others = true};
    for (std::size_t at = 0; at < marks.size(); ++at) {
      if ((kept >> at & 1) != 0) next.secrets.push_back(marks[at]);
    }
    Names expected = *revoked.names();
    const std::size_t dropped = std::erase_if(expected, [&](const std::string& name) {
      return name != ann &&
             std::ranges::none_of(next.secrets, [&](auto mark) { return name.starts_with(mark); });
    });
    const state::Revoked before = revoked;
    ASSERT_TRUE(revoked.add(next));
    ASSERT_EQ(*revoked.names(), expected) << kept;
    ASSERT_EQ(revoked.version() == before.version(), dropped == 0) << kept;
  }
}

TEST(Revoked, EndsTheSessionsOfTheNameAndNoOthers) {
  Writer writer;
  for (const char* owner : {"billing", "web"}) {
    Session session;
    session.id = {owner[0] == 'b' ? 1u : 2u, 1};
    session.owner = owner;
    writer.run(command::Open{session});
    writer.run(transaction({command::Acquire{owner, "", 0, session.id}}));
  }
  writer.run(revoke("billing", {old_secret}));
  EXPECT_EQ(writer.store.sessions().find({1, 1}), nullptr);
  EXPECT_NE(writer.store.sessions().find({2, 1}), nullptr);
  EXPECT_EQ(writer.store.keys().present("billing")->holder, no_session);
  EXPECT_NE(writer.store.keys().present("web")->holder, no_session);
}

// Another member may take a request from the name before it hears of the revocation.
TEST(Revoked, OpensNoSessionAnyMore) {
  Writer writer;
  writer.run(revoke("billing", {old_secret}));
  const auto open = [&](std::uint64_t id, std::string_view secret) {
    return writer.run(command::Open{{.id = {id, 1}}, std::string(secret) + " billing"});
  };
  const Outcome refused = open(1, old_secret);
  ASSERT_EQ(refused.verdict, Verdict::failed);
  EXPECT_EQ(refused.failures.front().why, FailedOperation::Why::revoked);
  EXPECT_EQ(open(2, new_secret).verdict, Verdict::done) << "the name has a token of another secret";
}

TEST(Revoked, IsRefusedWhenThereIsNoRoomAndChangesNothing) {
  // Each revocation copies the set, so a single one with many secrets fills all places but the last.
  std::vector<std::string> secrets;
  for (std::size_t i = 1; i < state::Revoked::names_max; ++i) secrets.push_back(std::to_string(i));
  state::Revoked revoked;
  ASSERT_TRUE(revoked.add({"billing", {secrets.begin(), secrets.end()}}));
  ASSERT_TRUE(revoked.add({"the-last", {old_secret}}));
  EXPECT_FALSE(revoked.add({"one-more", {old_secret}}));
  EXPECT_EQ(revoked.names()->size(), state::Revoked::names_max);
  EXPECT_TRUE(revoked.add({"one-more", {new_secret}, true}))
      << "the old secrets are dropped, and their names with them";
  EXPECT_EQ(revoked.names()->size(), 1u);
}

TEST(Revoked, LI10ALoginStaysRevokedUnderAnySecretUntilItsUndo) {
  Writer writer;
  writer.run(revoke("sso:ann", {old_secret}));
  EXPECT_EQ(*writer.store.revoked().names(), Names{std::string(ann)});
  writer.run(revoke("web", {new_secret}, true));
  writer.run(revoke("sso:bob", {new_secret}, true));
  writer.run(undo("sso:bob"));
  const std::string web = std::string(new_secret) + " web";
  EXPECT_EQ(*writer.store.revoked().names(), (Names{std::string(ann), web}));
  EXPECT_EQ(writer.run(undo("sso:ann")).verdict, Verdict::done);
  EXPECT_EQ(*writer.store.revoked().names(), Names{web});
}

// A client may name any mark, and older releases drop this entry when they apply the same log.
TEST(Revoked, ATokensNameUnderTheMarkOfZerosIsStillForgotten) {
  Writer writer;
  writer.run(revoke("billing", {zeros}));
  writer.run(revoke("sso:ann", {new_secret}, true));
  EXPECT_EQ(*writer.store.revoked().names(), Names{std::string(ann)});
}

TEST(Revoked, LI10ALoginLosesItsSessionsAndAnUndoEndsNone) {
  Writer writer;
  const auto open = [&] {
    return writer.run(command::Open{{.id = {1, 1}, .owner = "sso:ann"}, std::string(ann)}).verdict;
  };
  ASSERT_EQ(open(), Verdict::done);
  writer.run(revoke("sso:ann", {}));
  EXPECT_EQ(writer.store.sessions().find({1, 1}), nullptr);
  EXPECT_EQ(open(), Verdict::failed);
  writer.run(undo("sso:ann"));
  EXPECT_EQ(open(), Verdict::done);
  writer.run(undo("sso:ann"));
  EXPECT_NE(writer.store.sessions().find({1, 1}), nullptr);
}

TEST(Revoked, LI10AnEncodedStateTellsTheLevelOfLogins) {
  for (const std::uint32_t level : {state::login_revocations_level - 1, state::login_revocations_level}) {
    state::State state;
    state.apply(1, *make_entry(1, {}, 0, InitCluster{"owls", "token", "a:1", 0}));
    state.apply(2, *make_entry(2, {}, 0, RaiseLevel{level}));
    const std::string bytes = state::encode(state);
    EXPECT_EQ(state::level_in(std::as_bytes(std::span(bytes))), level);
    EXPECT_EQ(state::decode_state(std::as_bytes(std::span(bytes))).value().level(), level);
  }
}

TEST(Revoked, ComesBackFromACheckpoint) {
  Writer writer;
  writer.run(revoke("billing", {new_secret, old_secret}));
  const std::string bytes = encoded(writer.store);
  state::Store copy;
  FieldReader in(std::as_bytes(std::span(bytes)));
  ASSERT_TRUE(copy.decode(in, writer.index) && in.complete());
  EXPECT_EQ(*copy.revoked().names(), *writer.store.revoked().names());
}

}  // namespace
}  // namespace bellwether::revoked_test
