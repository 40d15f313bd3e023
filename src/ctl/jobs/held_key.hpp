// ctl/jobs/held_key.hpp: the lock of `bellwetherctl lock`. Its calls are those of client::KeyLock, which says what they do.
// Here they go to any member, wait for their responses, and give way to a signal.
// Errors:  those of client::KeyLock, a signal, or a member does not answer.
// Threads: one.
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "base/result.hpp"
#include "client/http_call.hpp"
#include "client/http_client.hpp"
#include "client/key_lock.hpp"
#include "client/members.hpp"
#include "ctl/jobs/signals.hpp"
#include "ctl/jobs/tenure.hpp"
#include "ctl/options.hpp"

namespace bellwether::ctl {

// Returns true if a signal waits to be taken.
bool has_signal(const Error& error);

class HeldKey {
 public:
  HeldKey(const Options& options, const Signals& signals);
  HeldKey(const HeldKey&) = delete;
  HeldKey& operator=(const HeldKey&) = delete;

  Result<bool> try_to_take();
  bool is_held_by_other() const { return lock_.is_held_by_other(); }
  std::string other_holder();
  Result<bool> renew();
  Result<bool> watch(std::chrono::milliseconds how_long);

  // From now on no signal ends a call: the command has ended, and only what follows from that is to be done.
  void ignore_signals() { signals_ = nullptr; }
  void release();
  void remove();

  // For the keys behind this one.
  Result<client::HttpAnswer> ask(const client::HttpCall& call) const;

  const std::string& path() const { return lock_.path(); }
  const std::string& session() const { return lock_.session(); }
  Tenure tenure() const { return {.renewed = lock_.renewed(), .ttl = options_.ttl}; }
  bool has_value() const { return lock_.has_value(); }

 private:
  asio::awaitable<Result<client::HttpAnswer>> send(client::HttpCall call,
                                                   std::chrono::milliseconds held) const;
  template <typename Value>
  Result<Value> until_signal(asio::awaitable<Result<Value>> work) const;
  std::chrono::milliseconds patience() const;

  const Options& options_;
  const Signals* signals_;
  // The member that answered last is the first.
  mutable client::Members members_;
  mutable bool has_reached_cluster_ = false;
  // until_signal() owns this client.
  mutable std::weak_ptr<client::HttpClient> http_;
  client::KeyLock lock_;
};

}  // namespace bellwether::ctl
