// What exit(), fork() and exec() do to a Client. The cluster is a secured one, so that OpenSSL takes part.
#include <fcntl.h>
#include <openssl/ssl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <optional>
#include <set>

#include "stage.hpp"

namespace bellwether::process_cases {
namespace {

using namespace stage;

ClientOptions with_secret() { return {.secret_file = order({"secret"})}; }

// Runs `work` in the child of a fork(), and returns true if none of its expectations has failed.
template <typename Work>
bool succeeds_in_child(Work work) {
  std::fflush(stdout);
  const pid_t child = ::fork();
  if (child == 0) {
    work();
    std::fflush(stdout);
    ::_exit(testing::Test::HasFailure() ? 1 : 0);
  }
  int status = -1;
  return ::waitpid(child, &status, 0) == child && status == 0;
}

template <typename T>
testing::AssertionResult fails_as_inherited(const Expected<T>& outcome) {
  return fails(outcome, ClientError::Kind::invalid, "fork()");
}

std::set<int> descriptors_open_across_exec() {
  std::set<int> found;
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
    const int descriptor = std::stoi(entry.path().filename());
    if (::fcntl(descriptor, F_GETFD) == 0) found.insert(descriptor);
  }
  return found;
}

// OpenSSL's exit handler once ran before the destructor, which then aborted and stored nothing. This case has to be the first of its
// process to use OpenSSL.
TEST(Process, AGlobalClientStoresItsMessagesAtExit) {
  const ClientOptions options = with_secret();
  EXPECT_TRUE(succeeds_in_child([&] {
    static std::optional<Client> global;
    // The program uses OpenSSL by itself before it opens the client.
    OPENSSL_init_ssl(0, nullptr);
    global.emplace(options);
    for (const std::string& text : numbers(0, 1000)) global->send(own_name(), text);
    std::exit(0);
  }));
  Client client(options);
  EXPECT_EQ(texts_in(client, own_name()), numbers(0, 1000));
}

// The child once aborted or hung in the destructors of what it had inherited.
TEST(Process, AChildCannotUseWhatItInheritsAndDoesNotDisturbItsParent) {
  std::optional<Client> client(with_secret());
  client->append(own_name(), "0");
  std::optional<Lead> lead(client->lead(own_name()));
  std::optional<Following> following(client->follow(own_name(), "billing"));
  std::optional<Watch> watch(client->watch("limit"));
  std::optional<Announcement> announcement(client->announce("web", {.port = 80}));
  std::optional<ServiceWatch> instances(client->watch_service("web"));
  EXPECT_EQ(following->next()->text, "0");

  EXPECT_TRUE(succeeds_in_child([&] {
    EXPECT_TRUE(fails_as_inherited(client->try_append(own_name(), "child")));
    EXPECT_TRUE(fails_as_inherited(client->try_send(own_name(), "child")));
    EXPECT_TRUE(fails_as_inherited(client->append_later(own_name(), "child").get()));
    EXPECT_TRUE(fails_as_inherited(client->try_flush()));
    EXPECT_TRUE(fails_as_inherited(client->try_get("limit")));
    EXPECT_TRUE(fails_as_inherited(client->try_put("limit", "child")));
    EXPECT_TRUE(fails_as_inherited(client->try_lead("other")));
    EXPECT_TRUE(fails_as_inherited(client->try_announce("other", {.port = 80})));
    EXPECT_TRUE(fails_as_inherited(client->follow(own_name(), {.last = 1}).try_next()));
    EXPECT_TRUE(fails_as_inherited(following->try_next()));
    EXPECT_TRUE(fails_as_inherited(following->try_done()));
    EXPECT_TRUE(fails_as_inherited(watch->try_next()));
    EXPECT_TRUE(fails_as_inherited(instances->try_next()));
    EXPECT_FALSE(lead->holds());
    lead->release();
    following->stop();
    watch->stop();
    client->resume();
    client->close();
    *following = client->follow(own_name());
    lead.reset();
    following.reset();
    watch.reset();
    announcement.reset();
    instances.reset();
    client.reset();
  }));

  client->append(own_name(), "1", {.while_leading = &*lead});
  EXPECT_EQ(following->next()->text, "1");
  EXPECT_EQ(client->find("web").size(), 1U);
}

// A program that was started by system() once kept the client's connections open.
TEST(Process, NoDescriptorOfAClientSurvivesExec) {
  const std::set<int> before = descriptors_open_across_exec();
  Client client(with_secret());
  client.append(own_name(), "a");
  client.put(own_name(), "a");
  client.get(own_name());
  EXPECT_EQ(descriptors_open_across_exec(), before);
}

}  // namespace
}  // namespace bellwether::process_cases
