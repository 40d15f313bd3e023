// api/catalog/unwritten_outputs.hpp: what clients have last said about their TTL checks at this member, where that was not worth a
// write (docs/internals/services.md, SV4).
// Threads: a copy costs nothing, and may be read on any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "api/catalog/catalog.hpp"
#include "state/tree.hpp"

namespace bellwether::catalog {

class UnwrittenOutputs {
 public:
  // Beyond this number a note takes the place of another one, whose check shows the output in the store again.
  static constexpr std::size_t notes_max = 4'096;

  void note(NodeId member, const std::string& check_id, const Finding& stored, std::string output) {
    forget(member, check_id);
    if (output == stored.output) return;
    if (notes_.size() == notes_max) {
      const Order::Item first = first_note();
      notes_.erase(Order::key_of(first));
    }
    notes_.put(std::make_shared<const Note>(Note{member, check_id, stored.time_ms, std::move(output)}));
  }
  void forget(NodeId member, const std::string& check_id) { notes_.erase({member, check_id}); }
  // Puts in the newer output, unless another report has been written since. A handover (SV10) writes none.
  void apply(NodeId member, const std::string& check_id, Finding& stored) const {
    const auto* note = notes_.find({member, check_id});
    if (note != nullptr && (*note)->written_ms == stored.time_ms) stored.output = (*note)->output;
  }

 private:
  struct Note {
    NodeId member;
    std::string check_id;
    std::uint64_t written_ms = 0;
    std::string output;
  };
  struct Order {
    using Item = std::shared_ptr<const Note>;
    using Key = std::pair<NodeId, std::string_view>;
    struct Summary {};
    static Key key_of(const Item& note) { return {note->member, note->check_id}; }
    static Summary summary_of(const Item&) { return {}; }
    static Summary join(const Summary&, const Summary&) { return {}; }
  };

  Order::Item first_note() const {
    Order::Item first;
    notes_.visit(
        {}, [](const auto&) { return true; },
        [&](const auto& note) {
          first = note;
          return false;
        });
    return first;
  }

  state::Tree<Order> notes_;
};

}  // namespace bellwether::catalog
