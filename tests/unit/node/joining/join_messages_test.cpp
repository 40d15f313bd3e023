#include "node/joining/join_messages.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace bellwether::node::introduction_test {
namespace {

using testing::HasSubstr;
using testing::Not;

// As of `bellwether-node --makeMasterOnError --myport 8010`.
Options trial_node() {
  Options options;
  options.port = 8010;
  options.advertise = "127.0.0.1:8010";
  options.make_master_on_error = true;
  options.seeds = {{"127.0.0.1", 8001}};
  return options;
}

Joiner::Search search_of(const Options& options) {
  Joiner::Search search;
  for (const auto& seed : options.seeds) search.seeds.push_back(transport::to_string(seed));
  search.starts_cluster_otherwise = options.make_master_on_error;
  return search;
}

std::vector<Inquiry::Finding> owl_at(const std::string& address) {
  StatusAnswer status;
  status.cluster = "owls";
  return {{address, status}};
}

TEST(Introduction, ANodeThatJoinsByDefaultSaysSoAndNamesTheWayOut) {
  const Options options = trial_node();
  const auto text = introduction(options, "/data", search_of(options), owl_at("127.0.0.1:8001"));
  EXPECT_THAT(text, HasSubstr("no data in /data yet"));
  EXPECT_THAT(text, HasSubstr("joins cluster owls through 127.0.0.1:8001, the default of --clusterip"));
  EXPECT_THAT(text, HasSubstr("--clusterip 127.0.0.1:8010"));
}

TEST(Introduction, ANodeThatWasToldWhomToJoinIsNotLectured) {
  Options options = trial_node();
  options.seeds_are_given = true;
  EXPECT_THAT(introduction(options, "/data", search_of(options), owl_at("127.0.0.1:8001")),
              Not(HasSubstr("default")));
}

TEST(Introduction, SaysWhomTheNodeLooksForAndWhatFollows) {
  Options options = trial_node();
  EXPECT_THAT(
      introduction(options, "/data", search_of(options), {}),
      HasSubstr("looks for a member at 127.0.0.1:8001, and starts a new cluster if none answers within 3 s"));
  options.seeds.clear();
  EXPECT_THAT(introduction(options, "/data", search_of(options), {}), HasSubstr("starts a new cluster"));
}

// Whoever followed the advice to add the flag had two clusters.
TEST(NobodyToJoin, AdvisesToStartTheOtherNodeFirst) {
  Joiner::Search search;
  search.seeds = {"127.0.0.1:8001"};
  const auto text = nobody_to_join(search, "127.0.0.1:8001: Connection refused", false);
  EXPECT_THAT(text, HasSubstr("Start the node at 127.0.0.1:8001 first"));
  EXPECT_THAT(text, HasSubstr("Only the first node of a new cluster is started with --makeMasterOnError"));
}

TEST(NobodyToJoin, NamesTheLinesOfAServicesConfiguration) {
  const auto text = nobody_to_join({}, "", true);
  EXPECT_THAT(text, HasSubstr("clusterip = HOST:PORT"));
  EXPECT_THAT(text, HasSubstr("makeMasterOnError = true"));
}

}  // namespace
}  // namespace bellwether::node::introduction_test
