// state/revoked.hpp: the names whose tokens every member refuses (docs/internals/security.md, SC17). The core treats them as plain
// strings, each of which consists of the mark of a secret, a space and a name.
// Threads: copying costs nothing, and a copy may go to another thread.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/command.hpp"
#include "state/tree.hpp"

namespace bellwether {
class FieldReader;
class FieldWriter;
}  // namespace bellwether

namespace bellwether::state {

class Revoked {
 public:
  using Names = std::set<std::string, std::less<>>;
  using Version = std::shared_ptr<const void>;
  static constexpr std::size_t names_max = 10'000;

  // Adds the name, or removes it for an undo. Returns false, and changes nothing, if the set is full.
  bool add(const command::Revoke& revocation);
  bool has(std::string_view bearer) const { return names_.find(bearer) != nullptr; }
  std::size_t size() const { return names_.size(); }
  // Copies all names. The result is never null.
  std::shared_ptr<const Names> names() const;
  // Two sets with the same version have the same names.
  const Version& version() const { return version_; }

  void encode(FieldWriter& out) const;
  // Fills an empty set. Returns false if the encoding is invalid.
  bool decode(FieldReader& in);

 private:
  struct Order {
    using Item = std::string;
    using Key = std::string_view;
    // The summary counts the names of tokens, which are those that a new secret makes obsolete.
    using Summary = std::size_t;
    static Key key_of(const Item& name) { return name; }
    static Summary summary_of(const Item& name);
    static Summary join(Summary left, Summary right) { return left + right; }
  };

  void drop_tokens_of_other_secrets(const std::vector<std::string_view>& secrets);
  void mark_changed() { version_ = std::make_shared<const char>(); }

  Tree<Order> names_;
  Version version_;
};

}  // namespace bellwether::state
