// access/grant.hpp: a name and what it may do, as text: `billing append put=billing/ until=2027-06-30` (docs/internals/security.md, SC4).
// Errors:  anything unknown or repeated makes the whole grant invalid, because a part that is left out could be the part
//          that limits it.
// Threads: none, values.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "access/login_name.hpp"
#include "access/mark.hpp"
#include "base/result.hpp"

namespace bellwether::access {

// A right is what a request needs. Each call and each packet names one.
enum class Right {
  none,   // not even a token
  token,  // any token
  // These four are for some topic, and Grant::covers() says for which. `view` includes `monitor`.
  monitor,
  view,
  append,
  manage,
  // For some group. Grant::covers() says for which.
  group,
  // For some key of the store. Grant::may_get() and may_put() say for which.
  keys,
  // For some service. Grant::covers() says for which.
  services,
  backup,   // the whole log and state, for a copy outside of the cluster
  operate,  // members, leadership, checkpoints
  member,   // the secret itself: no grant has this right
};
std::string_view to_string(Right right);
// Returns the word that gives `monitor`, `view`, `group` or `services` for this name, or for all names if it is empty.
std::string word_for(Right right, std::string_view name);

class Grant {
 public:
  // Errors: see above.
  static Result<Grant> read(std::string_view text);
  // Returns the grant of a JWT that `key` has signed. `name` is a login's name, and `rights` has the words of a token.
  // Errors: see above. `until=` is one, too, because the JWT sets the end.
  static Result<Grant> of_login(std::string name, std::string_view rights, std::uint64_t ends_ms,
                                const Fingerprint& key);
  // Fails if `read` stands beside `group`, which would only look confined. read() has checked that. A login may get
  // the two words from different rules, so its rules are checked one by one.
  Result<void> check_confinement() const;

  const std::string& name() const { return name_; }
  // Returns what stands behind the name: `append put=billing/ until=2027-06-30`.
  const std::string& rights() const { return text_of_rights_; }
  // Returns the name in the form in which the cluster remembers revoked ones (SC17): the mark of the secret behind the token, a
  // blank, and the name.
  std::string bearer() const { return to_string(is_login() ? login_mark : signer_) + " " + name_; }
  // Returns the e-mail address of a login, for display only, or an empty text.
  const std::string& email() const { return email_; }
  void set_email(const std::string& email) { email_ = email; }
  bool is_login() const { return is_login_name(name_); }
  // Returns the mark of the token's secret, or the fingerprint of the key that has signed the JWT.
  const Mark& signer() const { return signer_; }
  void set_secret(const Mark& secret) { signer_ = secret; }
  std::optional<std::uint64_t> ends_ms() const { return ends_ms_; }  // since 1970; nullopt: it has no end
  bool has_ended(std::uint64_t now_ms) const { return ends_ms_ && now_ms >= *ends_ms_; }

  bool has(Right right) const;
  // `keys`: a key, or what all the keys of a range begin with. The whole range has to lie inside one prefix of the grant: a list
  // with silent gaps would look like a deletion (SC13).
  bool may_get(std::string_view keys) const;
  bool may_put(std::string_view keys) const;
  bool may_put_some() const { return !writable_.empty(); }
  // `right` is a permission for topics, groups or services. The empty name stands for all of them (LG8).
  bool covers(Right right, std::string_view name) const;
  // Returns the names of such a permission: exact names, and prefixes with a * after them.
  const std::vector<std::string>& names(Right right) const;
  const std::vector<std::string>& readable_keys() const { return readable_; }
  const std::vector<std::string>& writable_keys() const { return writable_; }

 private:
  Result<void> add_words(std::string_view text);
  Result<void> add(std::string_view word);
  Result<void> add_topics(Right right, std::string_view prefix_word, std::string_view word);
  Result<void> add_name(Right right, std::string_view word);
  void allow(Right right, const std::string& pattern);

  std::string name_;
  std::string email_;
  std::string text_of_rights_;
  Mark signer_{};
  std::optional<std::uint64_t> ends_ms_;
  std::set<Right> rights_;
  // Prefixes of keys. An empty prefix stands for all keys.
  std::vector<std::string> readable_;
  std::vector<std::string> writable_;
  std::map<Right, std::vector<std::string>> names_;
};

constexpr std::size_t grant_bytes_max = 256;
constexpr std::size_t login_rights_bytes_max = 4UL * 1024;
constexpr std::size_t name_bytes_max = 64;

// Returns the text with everything replaced that no name may have: for the names of users and machines.
std::string as_name(std::string_view text);

}  // namespace bellwether::access
