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
  ResponseHosts response() { return {cache_, make_address("192.0.2.9"), now_}; }

  std::deque<transport::LookUps::Done> running_;
  HostCache cache_{[this](const std::string&, auto done) { running_.push_back(std::move(done)); }};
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
  for (std::size_t i = 1; i <= cached_hosts_max; ++i) cache_.get(std::to_string(i), now_);
  EXPECT_TRUE(oldest.expired());
  EXPECT_FALSE(cache_.get("one more", now_)->is_pending);
  resolve("192.0.2.1");
  EXPECT_EQ(running_.size(), lookups_at_once_max);
}

}  // namespace
}  // namespace bellwether::dns::host_cache_test
