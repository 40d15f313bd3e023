// http/readers_text.hpp: readers as JSON, with how far behind each of them is (LG9).
// Threads: an object is made on the I/O thread, and then read on any one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "node/part_service.hpp"
#include "node/rights.hpp"
#include "state/logs.hpp"
#include "state/readers.hpp"

namespace bellwether::http {

class ReadersText {
 public:
  // Notes where the parts of the logs that the grant may use begin and end. A reader is shown with its places in these alone, and not at
  // all if it has none there. Only a grant for all logs sees readers without a place (LG8).
  ReadersText(const state::Logs& logs, const node::PartService& parts, const node::GrantPtr& grant);

  std::size_t parts() const { return parts_.size(); }
  std::string of_all(const state::Readers& readers) const;
  // Returns nullopt if the reader is not shown.
  std::optional<std::string> of_one(const state::Reader& reader) const;

 private:
  struct Log {
    std::string name;
    // Its parts stand here in `parts_`.
    std::size_t first_part = 0;
    std::size_t parts = 0;
    std::uint64_t kept = 0;
  };
  struct Part {
    PartId id{};
    std::size_t log = 0;
    node::PartSpan span;
  };
  class Writer;

  std::vector<Log> logs_;
  std::vector<Part> parts_;
  bool sees_all_ = false;
};

}  // namespace bellwether::http
