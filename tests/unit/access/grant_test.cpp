#include "access/grant.hpp"

#include <gmock/gmock.h>

namespace bellwether::access::grant_test {
namespace {

using testing::HasSubstr;

constexpr std::uint64_t first_of_july_2027_ms = 1'814'400'000'000;

Grant grant_of(std::string_view text) {
  auto grant = Grant::read(text);
  EXPECT_TRUE(grant) << text << ": " << grant.error().what;
  return grant.value_or(Grant());
}

TEST(Grant, WithoutARightIsGoodForWhatNeedsAnyToken) {
  const Grant grant = grant_of("prometheus-2@host.example");
  EXPECT_EQ(grant.name(), "prometheus-2@host.example");
  EXPECT_TRUE(grant.has(Right::token));
  for (const Right right : {Right::view, Right::append, Right::keys, Right::services, Right::backup,
                            Right::operate, Right::member})
    EXPECT_FALSE(grant.has(right)) << to_string(right);
  EXPECT_FALSE(grant.may_get("a"));
}

TEST(Grant, OfAllMakesNoMember) {
  const Grant grant = grant_of("admin all");
  for (const Right right :
       {Right::view, Right::append, Right::keys, Right::services, Right::backup, Right::operate})
    EXPECT_TRUE(grant.has(right)) << to_string(right);
  EXPECT_TRUE(grant.may_put(""));
  EXPECT_FALSE(grant.has(Right::member));
}

TEST(Grant, HasEachRightThatItNamesAndNoOther) {
  const Grant grant = grant_of("billing append services");
  EXPECT_TRUE(grant.has(Right::append));
  EXPECT_TRUE(grant.has(Right::services));
  EXPECT_FALSE(grant.has(Right::view));
  EXPECT_FALSE(grant.has(Right::operate));
}

TEST(Grant, OfOneTopicCoversNoOtherName) {
  for (const auto& [right, word] :
       {std::pair{Right::view, "read"}, {Right::append, "append"}, {Right::manage, "manage"}}) {
    const std::string front = "team " + std::string(word);
    const Grant grant = grant_of(front + "-topic=orders");
    EXPECT_TRUE(grant.covers(right, "orders"));
    for (const char* other : {"orders-payroll", "order", ""}) EXPECT_FALSE(grant.covers(right, other));
    EXPECT_TRUE(grant_of(front + "=orders").covers(right, "orders-payroll"));
    for (const char* wrong : {"-topic", "-topic=", "-topic=orders*", "=*"})
      EXPECT_FALSE(Grant::read(front + wrong));
  }
}

TEST(Grant, OfAPrefixIsForItsKeysAlone) {
  const Grant grant = grant_of("billing get=shared/ put=billing/ put=a%20b%2A");
  EXPECT_TRUE(grant.may_get("shared/limit"));
  EXPECT_FALSE(grant.may_put("shared/limit"));
  EXPECT_TRUE(grant.may_put("billing/"));
  EXPECT_TRUE(grant.may_get("billing/limit"));  // who may write may read
  EXPECT_TRUE(grant.may_put("a b*c"));
  for (const char* keys : {"", "shared", "billing", "bill", "other/"})
    EXPECT_FALSE(grant.may_get(keys)) << keys;
}

TEST(Grant, OfAPrefixOfLogsIsForTheseLogsAlone) {
  const Grant grant = grant_of("billing append=orders read=audit. read=Mail");
  EXPECT_TRUE(grant.has(Right::append));
  EXPECT_TRUE(grant.covers(Right::append, "orders"));
  EXPECT_TRUE(grant.covers(Right::append, "orders-eu"));
  EXPECT_TRUE(grant.covers(Right::view, "audit.2027"));
  EXPECT_TRUE(grant.covers(Right::view, "Mail"));
  for (const char* name : {"", "order", "messages", "audit.2027"})
    EXPECT_FALSE(grant.covers(Right::append, name)) << name;
  for (const char* name : {"", "orders", "messages", "audit", "mail"})
    EXPECT_FALSE(grant.covers(Right::view, name)) << name;
  EXPECT_FALSE(grant.has(Right::keys));
}

TEST(Grant, WithoutAPrefixIsForAllLogs) {
  for (const char* text : {"billing read append", "billing all"}) {
    for (const char* name : {"", "messages", "orders"}) {
      EXPECT_TRUE(grant_of(text).covers(Right::view, name)) << text << name;
      EXPECT_TRUE(grant_of(text).covers(Right::append, name)) << text << name;
    }
  }
}

TEST(Grant, EndsWhenItsLastDayIsOver) {
  const Grant grant = grant_of("billing all until=2027-06-30");
  EXPECT_FALSE(grant.has_ended(first_of_july_2027_ms - 1000));
  EXPECT_TRUE(grant.has_ended(first_of_july_2027_ms));
  EXPECT_FALSE(grant_of("billing all").has_ended(~std::uint64_t{0}));
}

TEST(Grant, ANameIsExactUnlessItEndsInASeparator) {
  for (const Right right : {Right::monitor, Right::view, Right::group, Right::services}) {
    const std::string front = "billing " + std::string(to_string(right));
    EXPECT_TRUE(grant_of(front).covers(right, ""));
    EXPECT_TRUE(grant_of(front + "=shop").covers(right, "shop"));
    for (const std::string prefix : {"shop.", "shop-", "shop_"}) {
      EXPECT_FALSE(grant_of(front + "=shop").covers(right, prefix + "a"));
      EXPECT_TRUE(grant_of(front + "=" + prefix).covers(right, prefix + "a"));
      for (const char* other : {"shop", "shopping", ""})
        EXPECT_FALSE(grant_of(front + "=" + prefix).covers(right, other));
    }
    for (const char* name : {"=", "=a*", "=a%2A", "=%2A", "=a%2", "-topic=a"})
      EXPECT_FALSE(Grant::read(front + name)) << name;
  }
  EXPECT_TRUE(grant_of("billing " + word_for(Right::group, "a b:%")).covers(Right::group, "a b:%"));
}

TEST(Grant, ReadIsViewWithEveryGroupAndCannotLookConfined) {
  EXPECT_TRUE(grant_of("billing read-topic=a").covers(Right::group, ""));
  EXPECT_TRUE(grant_of("billing view=a").covers(Right::monitor, "a"));
  EXPECT_FALSE(grant_of("billing view").has(Right::group));
  EXPECT_FALSE(grant_of("billing monitor").has(Right::view));
  for (const std::string words : {"read group", "group=a read=a", "read-topic=a group=a"}) {
    EXPECT_FALSE(Grant::read("billing " + words)) << words;
    EXPECT_FALSE(Grant::of_login("sso:ann", words, 0, {}).value().check_confinement()) << words;
  }
}

TEST(Grant, IsRefusedWholeIfAnyPartIsUnknownOrRepeated) {
  for (const char* text : {"",
                           " all",
                           "billing ",
                           "billing  all",
                           "billing all ",
                           "billing all all",
                           "billing ALL",
                           "billing member",
                           "billing all member",
                           "billing none",
                           "billing token",
                           "billing get=",
                           "billing put=",
                           "billing append=",
                           "billing read=",
                           "billing read=a/",
                           "billing read=a%20",
                           "billing append=a@b",
                           "billing operate=x",
                           "billing get=a%2",
                           "billing get=a*",
                           "billing all until=",
                           "billing all until=2027-02-30",
                           "billing all until=27-06-30",
                           "billing all until=2027-6-30",
                           "billing all until=2027-06-30 until=2028-06-30",
                           "billing until=2027-06-30 all",
                           "bill/ing all",
                           "billing\nall",
                           "bill\xc3\xafng all"}) {
    EXPECT_FALSE(Grant::read(text)) << text;
  }
  EXPECT_FALSE(Grant::read(std::string(65, 'a') + " all"));
  EXPECT_TRUE(Grant::read(std::string(64, 'a') + " all"));
}

// An unset variable in a shell script would otherwise grant all keys.
TEST(Grant, WithoutAPrefixBehindTheSignSaysWhatToWrite) {
  EXPECT_THAT(Grant::read("billing put=").error().what, HasSubstr("put alone for all keys"));
}

TEST(Grant, ANameOfTheSystemBecomesOneOfAGrant) {
  EXPECT_EQ(as_name("j\xc3\xb6rg@host name"), "j--rg@host-name");
  EXPECT_TRUE(Grant::read(as_name(std::string(100, '/')) + " all"));
}

}  // namespace
}  // namespace bellwether::access::grant_test
