#include "api/dns/host_cache.hpp"

#include <gtest/gtest.h>

#include "api/dns/limits.hpp"
#include "api/dns/message.hpp"

namespace bellwether::dns::host_cache_test {
namespace {

using namespace std::chrono_literals;
using asio::ip::make_address;

std::vector<std::string> only(const char* address) { return {wire_address(make_address(address))}; }

class HostCacheTest : public testing::Test {
 protected:
  void finish(const transport::LookUps::Answer& answer) {
    ASSERT_FALSE(running_.empty());
    const auto done = running_.front();
    running_.pop_front();
    done(answer);
  }
  void resolve(const char* address) { finish({{}, {make_address(address)}}); }
  // Returns true if a query for the name starts a lookup at once.
  bool starts(const std::string& name) {
    const std::size_t before = running_.size();
    cache_.get(name, now_ += 1us);
    return running_.size() > before;
  }
  void ask_for_many(const std::string& prefix, const std::string& suffix) {
    for (int i = 0; i < 300; ++i) starts(prefix + std::to_string(i) + suffix);
  }
  ResponseHosts response() { return {cache_, make_address("192.0.2.9"), now_}; }

  std::deque<transport::LookUps::Done> running_;
  HostCache cache_{[this](const std::string&, auto done) { running_.push_back(std::move(done)); },
                   [this] { return now_; }};
  HostCache::Time now_;
};

TEST_F(HostCacheTest, OnlyMissingOrOutdatedAddressesMakeAQueryWait) {
  ResponseHosts first = response();
  EXPECT_TRUE(first.addresses_of({.name = "db"}).empty());
  EXPECT_TRUE(first.should_wait(true, now_ + 1s));
  EXPECT_FALSE(first.should_wait(false, now_ + 1s));
  EXPECT_FALSE(first.should_wait(true, now_ + lookup_within));
  resolve("192.0.2.1");
  EXPECT_FALSE(first.should_wait(true, now_));
  EXPECT_FALSE(cache_.get("db", now_ + 999ms)->is_pending);
  EXPECT_FALSE(cache_.get("db", now_ + 1s)->is_awaited);
  resolve("192.0.2.2");
  EXPECT_EQ(cache_.get("db", now_ + 1s)->addresses, only("192.0.2.2"));
  EXPECT_TRUE(cache_.get("db", now_ + 9s)->is_awaited);
}

TEST_F(HostCacheTest, AddressesOutliveTheResolverButNotTheirName) {
  const auto entry = cache_.get("db", now_);
  resolve("192.0.2.1");
  cache_.get("db", now_ + 1s);
  finish({asio::error::host_not_found_try_again, {}});
  EXPECT_EQ(cache_.get("db", now_ + 2s)->addresses, only("192.0.2.1"));
  finish({asio::error::host_not_found, {}});
  EXPECT_TRUE(entry->addresses.empty());
}

TEST_F(HostCacheTest, ClientsElsewhereDoNotGetTheLoopbackAddressOfTheOwnName) {
  cache_.get("node1", now_);
  resolve("127.0.1.1");
  EXPECT_EQ(response().addresses_of({.name = "node1", .owner = Host::Owner::self}), only("192.0.2.9"));
}

TEST_F(HostCacheTest, NamesAndLookupsAreBounded) {
  const std::weak_ptr oldest = cache_.get("0", now_);
  resolve("192.0.2.1");
  now_ += 1ms;
  for (std::size_t i = 1; i <= cached_hosts_max; ++i) cache_.get(std::to_string(i), now_);
  EXPECT_TRUE(oldest.expired());
  EXPECT_FALSE(cache_.get("one more", now_)->is_pending);
  resolve("192.0.2.1");
  EXPECT_EQ(running_.size(), lookups_per_query_max);
}

// Forty silent names once kept a database at its old address for 18 s.
TEST_F(HostCacheTest, SilentNamesInManyDomainsDoNotDelayAFastName) {
  starts("db.main");
  resolve("192.0.2.1");
  ask_for_many("web.branch", "");
  EXPECT_EQ(running_.size(), first_lookups_max);
  now_ += 1s;
  EXPECT_TRUE(starts("db.main"));
}

TEST_F(HostCacheTest, ADomainThatFallsSilentDoesNotDelayOtherDomains) {
  for (int round = 0; round < 2; ++round, now_ += 2s) {
    ask_for_many("web", ".branch");
    EXPECT_TRUE(starts("db.main"));
    int lookups = 0;
    for (; !running_.empty(); ++lookups) resolve("192.0.2.1");
    EXPECT_EQ(lookups, 301);
  }
}

TEST_F(HostCacheTest, NamesThatWereSlowDoNotDelayANewNameOfTheirDomain) {
  ask_for_many("web", ".main");
  while (!running_.empty()) {
    now_ += 10s;
    finish({asio::error::host_not_found_try_again, {}});
  }
  ask_for_many("web", ".main");
  EXPECT_LE(running_.size(), slow_lookups_max);
  EXPECT_TRUE(starts("db.main"));
}

}  // namespace
}  // namespace bellwether::dns::host_cache_test
