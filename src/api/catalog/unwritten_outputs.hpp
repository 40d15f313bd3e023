// api/catalog/unwritten_outputs.hpp: what clients have last said about their TTL checks at this member, where that was not worth a
// write (docs/internals/services.md, SV4).
// Threads: a copy costs nothing, and may be read on any thread.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <utility>

#include "api/catalog/catalog.hpp"
#include "state/tree.hpp"

namespace bellwether::catalog {

class UnwrittenOutputs {
 public:
  // Beyond this number a note takes the place of another one, whose check shows the output in the store again.
  static constexpr std::size_t notes_max = 4'096;

  void note(const CheckState& stored, std::string output) {
    notes_.erase(stored.session);
    if (output == stored.finding.output) return;
    if (notes_.size() == notes_max) notes_.erase(first_session());
    notes_.put(std::make_shared<const Note>(Note{stored.session, stored.modified, std::move(output)}));
  }
  // Puts in the newer output, unless the check's record has changed since.
  void apply(CheckState& stored) const {
    const auto* note = notes_.find(stored.session);
    if (note != nullptr && (*note)->modified == stored.modified) stored.finding.output = (*note)->output;
  }

 private:
  struct Note {
    SessionId session;
    Revision modified = 0;
    std::string output;
  };
  struct Order {
    using Item = std::shared_ptr<const Note>;
    using Key = SessionId;
    struct Summary {};
    static Key key_of(const Item& note) { return note->session; }
    static Summary summary_of(const Item&) { return {}; }
    static Summary join(const Summary&, const Summary&) { return {}; }
  };

  SessionId first_session() const {
    SessionId first;
    notes_.visit(
        {}, [](const auto&) { return true; },
        [&](const auto& note) {
          first = note->session;
          return false;
        });
    return first;
  }

  state::Tree<Order> notes_;
};

}  // namespace bellwether::catalog
