// bellwetherctl import: stores the keys of a text that `export`, Consul or etcd has printed (docs/store.md).
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <nlohmann/json.hpp>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/base64.hpp"
#include "base/file_text.hpp"
#include "base/join.hpp"
#include "base/printable.hpp"
#include "base/size_text.hpp"
#include "base/utf8.hpp"
#include "ctl/commands.hpp"
#include "ctl/http_calls.hpp"
#include "ctl/input.hpp"
#include "ctl/keys/key_lines.hpp"
#include "ctl/keys/revision_skip.hpp"
#include "protocol/key_record.hpp"

namespace bellwether::ctl {
namespace {

using Json = nlohmann::json;
using Batch = std::span<const KeyLine>;

// The limits of a transaction (docs/internals/limits.md).
constexpr std::size_t keys_at_once_max = 64;
constexpr std::size_t value_bytes_at_once_max = 512 * 1024;
// How often a batch is tried whose keys are changed by others at the same time.
constexpr int attempts_max = 20;
constexpr std::size_t locked_keys_shown_max = 10;

// What the store has for a key before the import writes it.
struct Present {
  std::string value;
  std::uint64_t flags = 0;
  std::uint64_t modified = 0;  // 0: there is no such key
  bool is_locked = false;
};

Present present_in(const Json& entry) {
  const Json& value = entry.at("Value");
  return {.value = value.is_null() ? std::string() : from_base64(value.get<std::string>()).value_or(""),
          .flags = entry.at("Flags").get<std::uint64_t>(),
          .modified = entry.at("ModifyIndex").get<std::uint64_t>(),
          .is_locked = entry.contains("Session")};
}

// Consul's API takes a key that is not UTF-8 only in the request's target, which has 8 KiB. etcd's API takes any key.
bool is_beyond_target(const KeyLine& line) {
  constexpr std::size_t path_bytes_max = 8'000;
  return line.flags == 0 && !is_utf8(line.key) && path_of_key(line.key).size() > path_bytes_max;
}

std::int64_t bytes_in_store(const std::string& key, const std::string& value) {
  return static_cast<std::int64_t>(key_record_overhead_bytes + key.size() + value.size());
}

// Consul's API wraps the reason for a failed transaction in JSON.
std::string reason_in(const std::string& refusal) {
  const Json body = Json::parse(refusal, nullptr, false);
  return body.is_object()
             ? printable(body.value(Json::json_pointer("/Errors/0/What"), body.value("message", refusal)))
             : refusal;
}

class Import {
 public:
  explicit Import(const Options& options) : options_(options) {}

  int run(const std::vector<KeyLine>& lines) {
    for (Batch rest(lines); !rest.empty();) {
      const Batch batch = rest.first(size_of_batch(rest));
      if (const std::string why = store(batch); !why.empty()) return stopped(batch, why);
      rest = rest.subspan(batch.size());
      show_progress(lines.size());
    }
    tell_locked();
    if (options_.json) return print(in_json());
    const bool is_dry = options_.log.dry_run;
    std::string text = counted(stored_) + (is_dry         ? " would be stored"
                                           : stored_ == 1 ? " is stored"
                                                          : " are stored");
    if (unchanged_ > 0) text += ", of which " + std::to_string(unchanged_) + " had this value already";
    if (replaced_ > 0) text += ", replacing " + counted(replaced_) + " with another value";
    return print(text + "\n");
  }

  // Returns by how many bytes the store would grow, or nullopt if the keys cannot be read.
  std::optional<std::int64_t> growth_by(Batch rest) const {
    std::int64_t growth = 0;
    while (!rest.empty()) {
      const Batch batch = rest.first(size_of_batch(rest));
      const auto present = is_utf8(batch.front().key) ? read(batch) : read_alone(batch.front());
      if (!present) return std::nullopt;
      for (std::size_t at = 0; at < present->size(); ++at) {
        const Present& now = (*present)[at];
        if (now.is_locked) continue;
        growth += bytes_in_store(batch[at].key, batch[at].value);
        if (now.modified > 0) growth -= bytes_in_store(batch[at].key, now.value);
      }
      rest = rest.subspan(batch.size());
    }
    return growth;
  }

 private:
  static std::string counted(std::size_t keys) {
    return std::to_string(keys) + (keys == 1 ? " key" : " keys");
  }

  // A key that is not UTF-8 cannot stand in a transaction, which is JSON, and is a batch of its own.
  static std::size_t size_of_batch(Batch lines) {
    std::size_t value_bytes = 0;
    std::size_t size = 0;
    for (const KeyLine& line : lines.first(std::min(lines.size(), keys_at_once_max))) {
      value_bytes += line.value.size();
      if (value_bytes > value_bytes_at_once_max || !is_utf8(line.key)) break;
      ++size;
    }
    return std::max<std::size_t>(size, 1);
  }

  // Returns why the batch could not be stored, or an empty text. Writes each key only if it is as it was when the import has
  // looked at it, so that a lock that somebody acquires meanwhile is seen.
  std::string store(Batch batch) {
    const bool is_transaction = is_utf8(batch.front().key);
    for (int attempt = 0; attempt < attempts_max; ++attempt) {
      const auto present = is_transaction ? read(batch) : read_alone(batch.front());
      if (!present) return present.error().what;
      if (present->empty()) continue;
      std::vector<std::pair<const KeyLine*, std::uint64_t>> changes;
      std::vector<const KeyLine*> locked;
      for (std::size_t at = 0; at < batch.size(); ++at) {
        const KeyLine& line = batch[at];
        const Present& now = (*present)[at];
        if (now.modified > 0 && now.value == line.value && now.flags == line.flags) continue;
        if (now.is_locked) {
          locked.push_back(&line);
        } else {
          changes.emplace_back(&line, now.modified);
        }
      }
      const Result<bool> is_done = write(changes);
      if (!is_done) return is_done.error().what;
      if (!*is_done) continue;
      stored_ += batch.size() - locked.size();
      unchanged_ += batch.size() - locked.size() - changes.size();
      for (const auto& [line, modified] : changes) replaced_ += modified > 0 ? 1 : 0;
      for (const KeyLine* line : locked) locked_.push_back(line->key);
      return {};
    }
    return "other clients keep changing these keys";
  }

  Result<client::MemberResponse> call(std::string method, std::string target, std::string body = {}) const {
    // Every write of an import depends on the revision that was read, so a second copy of it fails.
    return ask_store(options_,
                     {.method = std::move(method), .target = std::move(target), .body = std::move(body)},
                     {404, 409}, Retry::writes_too);
  }

  // Returns what the store has for each key. A read of a key that is not there fails and names it; then the others are read
  // once more. Returns an empty list if one of these was deleted in between.
  Result<std::vector<Present>> read(Batch batch) const {
    std::vector<Present> present(batch.size());
    std::vector<std::size_t> asked(batch.size());
    for (std::size_t at = 0; at < batch.size(); ++at) asked[at] = at;
    for (int attempt = 0; attempt < 2 && !asked.empty(); ++attempt) {
      Json operations = Json::array();
      for (const std::size_t at : asked)
        operations.push_back({{"KV", {{"Verb", "get"}, {"Key", batch[at].key}}}});
      const auto answer = call("PUT", "/v1/txn", operations.dump());
      if (!answer) return std::unexpected(answer.error());
      const Json told = Json::parse(answer->body);
      if (answer->status == 200) {
        for (std::size_t i = 0; i < asked.size(); ++i)
          present[asked[i]] = present_in(told.at("Results").at(i).at("KV"));
        return present;
      }
      for (const Json& missing : told.at("Errors"))
        asked.at(missing.at("OpIndex").get<std::size_t>()) = batch.size();
      std::erase(asked, batch.size());
    }
    return asked.empty() ? present : std::vector<Present>();
  }

  Result<std::vector<Present>> read_by_etcd(const KeyLine& line) const {
    const auto answer = call("POST", "/v3/kv/range", Json{{"key", to_base64(line.key)}}.dump());
    if (!answer) return std::unexpected(answer.error());
    std::vector<Present> present(1);
    for (const Json& found : Json::parse(answer->body).value("kvs", Json::array())) {
      present[0].value = from_base64(found.value("value", "")).value_or("");
      present[0].modified = std::stoull(found.at("mod_revision").get<std::string>());
    }
    return present;
  }

  Result<std::vector<Present>> read_alone(const KeyLine& line) const {
    if (is_beyond_target(line)) return read_by_etcd(line);
    const auto answer = call("GET", path_of_key(line.key));
    if (!answer) return std::unexpected(answer.error());
    if (answer->status == 404) return std::vector<Present>(1);
    return std::vector<Present>{present_in(Json::parse(answer->body).at(0))};
  }

  // Returns false if a key was changed since it was read. Then nothing is written.
  Result<bool> write(const std::vector<std::pair<const KeyLine*, std::uint64_t>>& changes) const {
    if (changes.empty() || options_.log.dry_run) return true;
    const auto& [first, first_modified] = changes.front();
    if (first->value.size() > consul_value_bytes_max || is_beyond_target(*first))
      return write_by_etcd(*first, first_modified);
    if (!is_utf8(first->key)) return write_alone(*first, first_modified);
    Json operations = Json::array();
    for (const auto& [line, modified] : changes) {
      operations.push_back({{"KV",
                             {{"Verb", "cas"},
                              {"Key", line->key},
                              {"Value", to_base64(line->value)},
                              {"Flags", line->flags},
                              {"Index", modified}}}});
    }
    return call("PUT", "/v1/txn", operations.dump()).transform([](const auto& answer) {
      return answer.status == 200;
    });
  }

  Result<bool> write_alone(const KeyLine& line, std::uint64_t modified) const {
    const std::string query = "?cas=" + std::to_string(modified) + "&flags=" + std::to_string(line.flags);
    return call("PUT", path_of_key(line.key) + query, line.value).transform([](const auto& answer) {
      return answer.body.starts_with("true");
    });
  }

  Result<bool> write_by_etcd(const KeyLine& line, std::uint64_t modified) const {
    const Json put = {{"key", to_base64(line.key)}, {"value", to_base64(line.value)}};
    Json txn;
    txn["compare"][0] = {{"key", put["key"]}, {"target", "MOD"}, {"mod_revision", std::to_string(modified)}};
    txn["success"][0]["request_put"] = put;
    // The largest values leave no space for the comparison, so they are written without it.
    const bool compares = line.value.size() + 2 * line.key.size() + 64 <= etcd_request_bytes_max;
    const client::HttpCall request{"POST", compares ? "/v3/kv/txn" : "/v3/kv/put",
                                   (compares ? txn : put).dump()};
    return ask_store(options_, request, {}, compares ? Retry::writes_too : Retry::reads_only)
        .transform([&](const auto& answer) {
          return !compares || Json::parse(answer.body).value("succeeded", false);
        });
  }

  int stopped(Batch batch, const std::string& why) const {
    const std::string where = batch.front().place + (batch.size() == 1 ? "" : " to " + batch.back().place);
    return not_done("stopped at " + where + ": " + reason_in(why) + ". " + counted(stored_) +
                    (stored_ == 1 ? " is" : " are") + " stored; the same command may be run again");
  }

  void tell_locked() const {
    if (locked_.empty()) return;
    std::string names;
    for (const std::string& key : std::span(locked_).first(std::min(locked_.size(), locked_keys_shown_max)))
      add_to_list(names, printable(key));
    if (locked_.size() > locked_keys_shown_max) names += " and more";
    std::fprintf(stderr, "bellwetherctl: %s locked and left as %s: %s\n",
                 (counted(locked_.size()) + (locked_.size() == 1 ? " is" : " are")).c_str(),
                 locked_.size() == 1 ? "it is" : "they are", names.c_str());
  }

  std::string in_json() const {
    Json locked = Json::array();
    for (const std::string& key : locked_) locked.push_back(key);
    const Json told = {{"stored", stored_},
                       {"unchanged", unchanged_},
                       {"replaced", replaced_},
                       {"locked", std::move(locked)}};
    return told.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n";
  }

  // On a terminal, once a second.
  void show_progress(std::size_t all) {
    const auto now = std::chrono::steady_clock::now();
    if (now < next_progress_ || ::isatty(STDERR_FILENO) == 0) return;
    next_progress_ = now + std::chrono::seconds(1);
    std::fprintf(stderr, "bellwetherctl: %zu of %zu keys\n", stored_ + locked_.size(), all);
  }

  const Options& options_;
  std::size_t stored_ = 0;
  std::size_t unchanged_ = 0;  // of the stored ones
  std::size_t replaced_ = 0;
  std::vector<std::string> locked_;
  std::chrono::steady_clock::time_point next_progress_ =
      std::chrono::steady_clock::now() + std::chrono::seconds(1);
};

// Returns nullopt if the member's metrics do not tell.
std::optional<std::int64_t> free_store_bytes(const Options& options) {
  const auto metrics = ask_store(options, {.target = "/metrics"});
  if (!metrics) return std::nullopt;
  const auto gauge = [&text = metrics->body](const std::string& name) -> std::optional<std::int64_t> {
    const std::string start = name + "{limit=\"store_bytes\"} ";
    const std::size_t at = text.find(start);
    if (at == std::string::npos) return std::nullopt;
    return static_cast<std::int64_t>(std::strtod(text.c_str() + at + start.size(), nullptr));
  };
  const auto used = gauge("bellwether_limit_used");
  const auto most = gauge("bellwether_limit_max");
  if (!used || !most) return std::nullopt;
  return std::max<std::int64_t>(*most - *used, 0);
}

Result<void> check_store_space(const Options& options, Batch lines) {
  std::int64_t bytes = 0;
  for (const KeyLine& line : lines) bytes += bytes_in_store(line.key, line.value);
  const std::int64_t free_bytes = free_store_bytes(options).value_or(bytes);
  // Keys that exist already need less space, but finding them costs a pass over the store.
  if (bytes > free_bytes) bytes = Import(options).growth_by(lines).value_or(0);
  if (bytes <= free_bytes) return {};
  return failure(std::errc::no_space_on_device, "the keys need " +
                                                    size_in_words(static_cast<std::uint64_t>(bytes)) +
                                                    ", but the key-value store has only " +
                                                    size_in_words(static_cast<std::uint64_t>(free_bytes)) +
                                                    " free; raise --store-bytes on every member");
}

}  // namespace

int run_import(const Options& options) {
  if (options.registry) return run_schema_copy(options);
  if (options.log.is_named) return run_topic_import(options);
  auto bytes = read_input(options.file);
  if (!bytes) return not_done(bytes.error().what);
  const auto text = text_of_file(*std::move(bytes));
  if (!text) return not_done((options.file.empty() ? "the input" : options.file) + " " + text.error().what);
  // An exporter that has failed leaves an empty pipe. An empty file may be the export of a prefix without keys.
  if (text->find_first_not_of(" \t\r\n") == std::string::npos && !options.yes) {
    if (options.file.empty()) return not_done("the input is empty; --yes accepts that. Nothing was stored");
    warn(options.file + " is empty");
  }
  const auto file = read_key_file(*text, options.key_format);
  if (!file)
    return not_done((options.file.empty() ? "" : options.file + ", ") + file.error().what +
                    ". Nothing was stored");
  for (const std::string& warning : file->warnings) warn(warning);
  if (const auto fits = check_store_space(options, file->keys); !fits) {
    if (!options.yes) return not_done(fits.error().what + ". Nothing was stored");
    warn(fits.error().what);
  }
  if (!options.keeps_revision) {
    if (const auto skipped = skip_revisions_of(*file, options); !skipped)
      return not_done(skipped.error().what +
                      ". Nothing was stored. With --keep-revision, restart all watchers after the import, or "
                      "they miss changes");
  }
  return Import(options).run(file->keys);
}

}  // namespace bellwether::ctl
