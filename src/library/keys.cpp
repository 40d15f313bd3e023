// A Client's calls for keys. Reads go to any member by HTTP, and writes to the leader as numbered commands.
// Responses are parsed on the caller's thread, so that a long list delays no session renewal.
#include <nlohmann/json.hpp>
#include <utility>

#include "base/base64.hpp"
#include "base/parse_integer.hpp"
#include "base/printable.hpp"
#include "client/command_sender.hpp"
#include "library/client_state.hpp"
#include "library/query_watch.hpp"
#include "library/store_calls.hpp"
#include "protocol/command.hpp"
#include "protocol/program_write.hpp"

namespace bellwether {
namespace {

using library::Runtime;

ClientError error_of_write(const Runtime& runtime, const client::CommandFailure& failure) {
  using Kind = client::CommandFailure::Kind;
  if (failure.kind == Kind::refused) return {ClientError::Kind::refused, failure.why};
  if (failure.kind == Kind::unknown) {
    return {ClientError::Kind::unknown,
            "it is unknown whether the key was changed, so read it before you go on: " +
                (runtime.is_closed() ? "the client was closed" : failure.why)};
  }
  if (runtime.is_closed()) return library::closed_error();
  return library::error_of(runtime, {std::make_error_code(std::errc::timed_out), failure.why});
}

asio::awaitable<Expected<Outcome>> run_write(Runtime& runtime, client::CommandSender& sender, Bytes command,
                                             TraceParent trace) {
  client::CommandSender::Answer answer =
      co_await sender.run(std::move(command), trace, runtime.patience(), runtime.closing());
  if (!answer) co_return error_of_write(runtime, answer.error());
  co_return *std::move(answer);
}

// Returns false if the operation has failed because the key has another revision.
Expected<bool> write_key(Runtime& runtime, client::CommandSender& sender, std::string_view key,
                         command::Operation operation, const KeyOptions& options) {
  if (auto error = library::refuse_name("key", key)) return *std::move(error);
  const auto* put = std::get_if<command::Put>(&operation);
  if (put != nullptr && put->value.size() > command::program_value_bytes_max) {
    return ClientError(ClientError::Kind::invalid,
                       "the value has " + std::to_string(put->value.size()) + " bytes, and may have " +
                           std::to_string(command::program_value_bytes_max) + " at most");
  }
  const Fence* fence = options.while_leading == nullptr ? nullptr : &options.while_leading->fence();
  command::Transaction transaction;
  if (fence != nullptr)
    transaction.operations.emplace_back(
        command::CheckHolder{fence->key, session_id_in(fence->session).value()});
  transaction.operations.push_back(std::move(operation));
  std::string bytes;
  command::write(bytes, transaction);
  const Expected<Outcome> outcome = runtime.wait_for<Outcome>([&] {
    return run_write(runtime, sender, Bytes::of(std::move(bytes)), read_traceparent(options.traceparent));
  });
  if (!outcome) return outcome.error();
  if (fence != nullptr && !outcome->failures.empty() && outcome->failures.front().operation == 0) {
    return ClientError(ClientError::Kind::not_leading, "this process no longer leads " +
                                                           printable(fence->key) + ", so " + printable(key) +
                                                           " was not changed");
  }
  return outcome->verdict == Outcome::Verdict::done;
}

Expected<void> without_value(const Expected<bool>& written) {
  return written ? Expected<void>() : written.error();
}

}  // namespace

Expected<std::optional<KeyValue>> Client::try_get(std::string_view key, const KeyOptions& options) {
  if (auto error = library::refuse_name("key", key)) return *std::move(error);
  auto served = library::read_store(*state_->runtime, {.target = client::path_of_key(key) + "?raw",
                                                       .traceparent = std::string(options.traceparent)});
  if (!served) return served.error();
  if (served->status == 404) return std::optional<KeyValue>();
  KeyValue found{.key = std::string(key), .value = std::move(served->body)};
  // The index of a single key is the revision of its last change.
  found.revision = leading_integer<std::uint64_t>(client::index_of(*served));
  return std::optional(std::move(found));
}

Expected<std::vector<KeyValue>> Client::try_list(std::string_view prefix, const KeyOptions& options) {
  if (auto error = prefix.empty() ? std::nullopt : library::refuse_name("prefix", prefix))
    return *std::move(error);
  const auto served = library::read_store(
      *state_->runtime,
      {.target = client::path_of_key(prefix) + "?recurse", .traceparent = std::string(options.traceparent)});
  if (!served) return served.error();
  std::vector<KeyValue> found;
  if (served->status == 404) return found;
  try {
    for (const nlohmann::json& entry : nlohmann::json::parse(served->body)) {
      const nlohmann::json& value = entry.at("Value");
      found.push_back({.key = entry.at("Key"),
                       .value = value.is_null()
                                    ? std::string()
                                    : from_base64(value.get_ref<const std::string&>()).value_or(""),
                       .revision = entry.at("ModifyIndex")});
    }
  } catch (const nlohmann::json::exception&) {
    return library::foreign_answer_error(*served);
  }
  return found;
}

// Every put gives the key a new revision, even with the same value. Otherwise two calls of put_if() could
// succeed with the same revision.
Expected<void> Client::try_put(std::string_view key, std::string_view value, const KeyOptions& options) {
  return without_value(write_key(*state_->runtime, *state_->commands, key,
                                 command::Put{.key = key, .value = value, .always = true}, options));
}

Expected<bool> Client::try_put_if(std::string_view key, std::string_view value, std::uint64_t revision,
                                  const KeyOptions& options) {
  return write_key(*state_->runtime, *state_->commands, key,
                   command::Put{.key = key, .value = value, .expected = revision, .always = true}, options);
}

Expected<void> Client::try_remove(std::string_view key, const KeyOptions& options) {
  return without_value(
      write_key(*state_->runtime, *state_->commands, key, command::Delete{.keys = one_key(key)}, options));
}

class Watch::State : public library::QueryWatch<Value> {
 public:
  using QueryWatch::QueryWatch;
};

Watch Client::watch(std::string_view key) {
  return Watch(std::make_unique<Watch::State>(state_->runtime, client::path_of_key(key) + "?raw",
                                              library::refuse_name("key", key)));
}

Watch::Watch(std::unique_ptr<State> state) : state_(std::move(state)) {}
Watch::Watch(Watch&&) noexcept = default;
Watch::~Watch() { library::abandon_if_inherited(state_); }

Watch& Watch::operator=(Watch&& other) noexcept {
  Watch former(std::move(other));
  std::swap(state_, former.state_);
  return *this;
}

Expected<const Watch::Value*> Watch::try_next() {
  return state_->next([](const library::Served& served) -> Expected<Value> {
    return served.status == 200 ? Value(served.body) : std::nullopt;
  });
}

void Watch::stop() { state_->stop(); }

}  // namespace bellwether
