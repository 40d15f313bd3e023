// api/http/schema_decoding.hpp: lends a search the schema registry's decoders, which only the registry's job may use (SR19).
// This base class knows no schema and runs the work at once, which suits tests and programs without topics.
// Threads: the I/O thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "access/grant.hpp"
#include "base/lifetime.hpp"
#include "protocol/message_search.hpp"
#include "protocol/packets.hpp"

namespace bellwether::http {

class SchemaDecoding {
 public:
  // The work runs on a worker, and all other calls of the registry wait for it. It must not keep `decode`.
  using Work = std::function<void(const MessageSearch::Decode& decode)>;
  // This function gets an error if the work has not run, because the grant may not decode or the registry is overloaded.
  using OnDone = std::function<void(std::optional<ErrorAnswer>)>;

  virtual ~SchemaDecoding() = default;

  // Calls `done` once, at once or later, unless the returned handle is destroyed before.
  [[nodiscard]] virtual Subscription with_decoder(const std::string& /*topic*/,
                                                  const std::shared_ptr<const access::Grant>& /*grant*/,
                                                  Work work, OnDone done) {
    work([](MessageSearch::Field, std::string_view) { return std::nullopt; });
    done(std::nullopt);
    return nullptr;
  }
};

}  // namespace bellwether::http
