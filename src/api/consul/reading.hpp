// api/consul/reading.hpp: one GET. With an index it is a blocking query: answered when the index of what it asks for is greater, or
// when its time is over, with what there is then (docs/internals/store.md, KV7 and WA4).
// Threads: the I/O thread.
#pragma once

#include <asio/any_io_executor.hpp>
#include <memory>
#include <vector>

#include "api/consul/answer.hpp"
#include "api/consul/kv_query.hpp"
#include "base/cost.hpp"
#include "base/lifetime.hpp"
#include "protocol/key_range.hpp"
#include "service/service.hpp"
#include "state/store.hpp"

namespace bellwether::consul {

// A client's question to the store. Its const functions may run on any thread, and all but index() and answer() take
// logarithmic time.
class Question {
 public:
  virtual ~Question() = default;

  virtual service::Need need() const = 0;
  // A change outside these ranges leaves the answer as it is.
  virtual std::vector<KeyRange> ranges(const state::Store& store) const = 0;
  // Returns the greatest index of the ranges, unless the question knows better.
  virtual Revision index(const state::Store& store) const;
  virtual Cost size_of_index(const state::Store&) const { return {.records = 1}; }
  // Returns true if the answer also changes with the membership, which is not in the store (SV8).
  virtual bool lists_members() const { return false; }
  // Copies what the answer needs beside the store. This is called once, right before size() and answer().
  virtual void take_along(service::Service&) {}
  virtual Cost size(const state::Store& store) const = 0;
  // Returns the answer without the headers that tell the index.
  virtual Answer answer(const state::Store& store) const = 0;
};

// As FrontEnd::answer(). `service` outlives the reading, and its store is there.
Subscription start_reading(service::Service& service, std::shared_ptr<Question> question,
                           service::GrantPtr grant, const Waiting& manner, asio::any_io_executor executor,
                           Reply done);

}  // namespace bellwether::consul
