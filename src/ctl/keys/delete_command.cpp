// bellwetherctl delete KEY [--recurse]: deletes keys, but none that is locked, since another machine could lock it at once and begin
// beside the one that has it.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "base/printable.hpp"
#include "client/http_call.hpp"
#include "ctl/commands.hpp"
#include "ctl/confirmation.hpp"
#include "ctl/http_calls.hpp"
#include "ctl/jobs/locks.hpp"

namespace bellwether::ctl {
namespace {

using Json = nlohmann::json;
using client::HttpCall;

constexpr std::size_t names_max = 5;  // in a sentence

std::string listed(const std::vector<std::string>& names) {
  std::string text;
  for (std::size_t i = 0; i < std::min(names.size(), names_max); ++i) text += (i == 0 ? "" : ", ") + names[i];
  return names.size() > names_max ? text + " and " + std::to_string(names.size() - names_max) + " more"
                                  : text;
}

int refuse_locked(const std::string& locks) {
  return not_done("nothing was deleted: " + locks +
                  ". Another machine could start while the lock's holder still runs. --force deletes it "
                  "anyway, and ends the command of a bellwetherctl lock");
}

// Returns 0 if none of the keys that begin with options.key is locked, or if that does not count.
int refuse_if_locked(const Options& options) {
  if (options.force) return 0;
  const auto locks = read_locks(options, options.key);
  if (!locks) return not_done(locks.error().what);
  std::vector<std::string> texts;
  for (const LockedKey& lock : *locks) texts.push_back(printable(lock.key) + " is locked by " + lock.holder);
  return texts.empty() ? 0 : refuse_locked(listed(texts));
}

std::string holder_of(const Options& options, const std::string& session) {
  const auto locks = read_locks(options, "");
  if (!locks) not_done(locks.error().what);
  for (const LockedKey& lock : locks.value_or(std::vector<LockedKey>()))
    if (lock.session == session) return lock.holder;
  return "the session " + session;
}

// The key is deleted as it was read, since whoever locks it in between changes it.
int delete_one(const Options& options) {
  constexpr int tries_max = 100;
  const std::string path = path_of_key(options.key);
  for (int i = 0; i < tries_max; ++i) {
    const auto entry = ask_store(options, {.target = path}, {404});
    if (!entry) return not_done(entry.error().what);
    if (entry->status == 404) return print_done(options, "there was no key " + options.key);
    const Json record = Json::parse(entry->body).at(0);
    const std::string session = record.value("Session", "");
    if (!options.force && !session.empty())
      return refuse_locked(options.key + " is locked by " + holder_of(options, session));
    const std::string index = std::to_string(record.at("ModifyIndex").get<std::uint64_t>());
    const HttpCall call = {.method = "DELETE", .target = path + (options.force ? "" : "?cas=" + index)};
    const auto deleted = ask_store(options, call);
    if (!deleted) return not_done(deleted.error().what);
    if (deleted->body.starts_with("true")) return print_done(options, options.key + " is deleted");
  }
  return not_done("nothing was deleted: " + options.key + " changes all the time; --force deletes it anyway");
}

std::string question(const Options& options, const std::vector<std::string>& names) {
  const std::string count = std::to_string(names.size()) + (names.size() == 1 ? " key" : " keys");
  std::string text = "Delete " + count + " that " + (names.size() == 1 ? "begins" : "begin") + " with " +
                     printable(options.key) + ": " + listed(names);
  // A person who types `app` thinks of app/limit, and hardly of apple/price.
  std::vector<std::string> strangers = names;
  std::erase_if(strangers, [&](const std::string& name) {
    return name == options.key || name.starts_with(options.key + "/");
  });
  if (!options.key.ends_with('/') && !strangers.empty() && strangers.size() < names.size())
    text += "; not below " + printable(options.key) + "/: " + listed(strangers);
  return text + "?";
}

int delete_all(const Options& options) {
  const std::string path = path_of_key(options.key);
  const auto answer = ask_store(options, {.target = path + "?keys"}, {404});
  if (!answer) return not_done(answer.error().what);
  const std::vector<std::string> names = answer->status == 404
                                             ? std::vector<std::string>()
                                             : Json::parse(answer->body).get<std::vector<std::string>>();
  const std::string count = std::to_string(names.size());
  if (options.key.empty() && !options.yes) {
    return not_done("nothing was deleted: the prefix is empty, and every key begins with that, all " + count +
                    ". Is a variable unset? Use --yes if that is intended");
  }
  if (names.empty()) return print_done(options, "there was no key that begins with " + options.key);
  if (const int status = refuse_if_locked(options); status != 0) return status;
  if (!is_meant(options, question(options, names))) return 1;
  if (const int status = refuse_if_locked(options); status != 0)
    return status;  // it may have taken him long to answer
  const auto deleted = ask_store(options, {.method = "DELETE", .target = path + "?recurse"});
  if (!deleted) return not_done(deleted.error().what);
  return print_done(options, "all keys that begin with " + options.key + " are deleted: " + count);
}

}  // namespace

int run_delete(const Options& options) {
  if (options.recurse) return delete_all(options);
  if (options.key.empty()) return not_done("nothing was deleted: the key is empty. Is a variable unset?");
  return delete_one(options);
}

}  // namespace bellwether::ctl
