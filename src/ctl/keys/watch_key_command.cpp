// bellwetherctl watch KEY: prints the value of a key, or the keys below a prefix, each time that they change; or hands them to a
// command (docs/store.md).
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "base/random_name.hpp"
#include "client/blocking_query.hpp"
#include "ctl/commands.hpp"
#include "ctl/complete.hpp"
#include "ctl/http_calls.hpp"
#include "ctl/output.hpp"

namespace bellwether::ctl {
namespace {

// A file in memory, so that a command that does not read its input holds up nobody.
int file_with(std::string_view text) {
  const int file = ::memfd_create("value", MFD_CLOEXEC);
  while (file >= 0 && !text.empty()) {
    const ssize_t written = ::write(file, text.data(), text.size());
    if (written < 0) break;
    text.remove_prefix(static_cast<std::size_t>(written));
  }
  if (file >= 0) ::lseek(file, 0, SEEK_SET);
  return file;
}

// Runs the command to its end, with the text as its standard input. What becomes of it is its own affair.
void run_command(const std::vector<std::string>& command, const std::string& input) {
  std::vector<char*> arguments;
  for (const std::string& argument : command) arguments.push_back(const_cast<char*>(argument.c_str()));
  arguments.push_back(nullptr);
  const int file = file_with(input);
  const pid_t child = ::fork();
  if (child == 0) {
    std::signal(SIGPIPE, SIG_DFL);
    ::dup2(file, STDIN_FILENO);
    ::execvp(arguments.front(), arguments.data());
    std::fprintf(stderr, "bellwetherctl: %s cannot be run: %s\n", arguments.front(),
                 std::generic_category().message(errno).c_str());
    ::_exit(127);
  }
  if (file >= 0) ::close(file);
  int status = 0;
  while (child > 0 && ::waitpid(child, &status, 0) < 0 && errno == EINTR) continue;
  if (child < 0 || status != 0)
    std::fprintf(stderr, "bellwetherctl: %s has failed; it runs again at the next change\n",
                 command.front().c_str());
}

// What is new since the last look at all keys with a prefix, in the form of `export`.
class ChangedKeys {
 public:
  std::string see(std::string_view lines) {
    std::map<std::string, std::string> now;
    std::string changes;
    while (!lines.empty()) {
      const std::string line(lines.substr(0, lines.find('\n')));
      lines.remove_prefix(std::min(line.size() + 1, lines.size()));
      // No text of JSON has a quote that is not escaped, so the key ends here.
      const std::string key = line.substr(0, line.find("\",\"") + 1);
      const auto before = last_.find(key);
      if (before == last_.end() || before->second != line) changes += line + "\n";
      now.emplace(key, line);
    }
    for (const auto& [key, line] : last_)
      if (!now.contains(key)) changes += key + ",\"deleted\":true}\n";
    last_ = std::move(now);
    return changes;
  }

 private:
  std::map<std::string, std::string> last_;  // the line of each key, by its front
};

class KeyWatch {
 public:
  explicit KeyWatch(const Options& options) : options_(options) {}

  // Returns what to hand on.
  std::string see(const client::HttpAnswer& answer) {
    is_there_ = answer.status == 200;
    if (options_.recurse) return changes_.see(is_there_ ? answer.body : std::string());
    if (options_.json) return (is_there_ ? answer.body : "null") + "\n";
    if (!is_there_) std::fprintf(stderr, "bellwetherctl: there is no key %s\n", options_.key.c_str());
    if (!is_there_) return {};
    if (!options_.program.empty()) return answer.body;
    const std::string value = for_reader(answer.body);
    return value.ends_with('\n') ? value : value + "\n";
  }

  Written hand_on(const std::string& text) const {
    if (options_.program.empty()) return write_to_stdout(options_.recurse ? for_reader(text) : text);
    if (is_there_ || options_.recurse) run_command(options_.program, text);
    return Written::all;
  }

 private:
  const Options& options_;
  ChangedKeys changes_;
  bool is_there_ = false;  // an empty value would be taken for the value of a key that was deleted
};

void report_retry(const std::string& reason) {
  std::fprintf(stderr, "bellwetherctl: %s; trying again\n", reason.c_str());
}

// Retries at all members until one responds or the login is refused, and leaves a member that hangs.
client::HttpClient::Outcome next_change(client::BlockingQuery& query, client::Members& members) {
  asio::io_context io(1);
  const auto http =
      std::make_shared<client::HttpClient>(io.get_executor(), members, random_number(), report_retry);
  return complete(io, query.next(*http, [] { return client::HttpTerms(); }));
}

}  // namespace

// Each query waits for the next change, at whichever member answers.
int run_watch_key(const Options& options) {
  const char* const form = options.recurse ? "?recurse&lines" : options.json ? "?" : "?raw";
  client::BlockingQuery query(path_of_key(options.key) + form);
  KeyWatch watch(options);
  client::Members members(options.members);
  // A wrong address fails at once, but a cluster without a leader is waited for.
  auto answer = ask_members(options.members, options.timeout, [&](client::HttpClient& http) {
    return query.next(http, [] { return client::HttpTerms(); });
  });
  if (!answer && !answer.error().last) return not_done(answer.error().last.error().what);
  if (!answer) {
    report_retry(answer.error().error.what);
    answer = next_change(query, members);
  }
  for (;; answer = next_change(query, members)) {
    if (!answer) return not_done(answer.error().error.what);
    if (answer->status != 200 && answer->status != 404) return not_done(client::reason_of(*answer));
    if (client::index_of(*answer).empty()) return not_done(client::words_of_foreign_answer(*answer));
    const Written written = watch.hand_on(watch.see(*answer));
    if (written == Written::failed) return not_done("stdout cannot be written");
    if (written == Written::reader_gone) return 0;
  }
}

}  // namespace bellwether::ctl
