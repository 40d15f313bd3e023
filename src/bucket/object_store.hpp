// bucket/object_store.hpp: the calls that a backup needs of object storage (docs/internals/bucket.md, OS1).
// Errors:  each has the form "what has happened; what to do".
// Threads: one for each store. Every call blocks.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/bytes.hpp"
#include "base/result.hpp"

namespace bellwether::bucket {

// An error with this code may pass by itself.
constexpr std::errc unavailable = std::errc::resource_unavailable_try_again;
constexpr std::errc missing = std::errc::no_such_file_or_directory;
constexpr std::errc damaged = std::errc::bad_message;
constexpr std::errc in_archive = std::errc::no_such_device;

// Returns true if the error says that a restore could not read the object.
inline bool is_loss(const Error& error) {
  return error.code == missing || error.code == damaged || error.code == in_archive;
}

constexpr std::size_t object_bytes_max = 40UL * 1024 * 1024;

struct ListedKey {
  std::string key;
  std::uint64_t bytes = 0;
  // The object's storage class allows no GET.
  bool is_archived = false;
};

struct PageRequest {
  std::string prefix;
  // The page begins after this key, which need not exist.
  std::string after = {};
  std::size_t keys_max = 1000;
  // Keys with a slash after the prefix are listed only by their folders.
  bool lists_folders = false;
};

struct ListingPage {
  std::vector<ListedKey> keys;
  std::vector<std::string> folders;
  // The token is empty on the last page.
  std::string next_token;
};

class ObjectStore {
 public:
  using Visit = std::function<void(const ListedKey&)>;

  virtual ~ObjectStore() = default;
  virtual Result<void> put(const std::string& key, const Bytes& body) = 0;
  virtual Result<std::string> get(const std::string& key) = 0;
  // Fails as get() would, but downloads only the first byte.
  virtual Result<void> probe(const std::string& key) = 0;
  virtual Result<void> remove(const std::string& key) = 0;
  // The visited keys count only if the call succeeds (OS2).
  virtual Result<void> list(const std::string& prefix, const Visit& visit) = 0;
  virtual Result<ListingPage> list_page(const PageRequest& request) = 0;
  // Fails if the credentials could not be renewed at the last attempt, although the former ones may still work.
  virtual Result<void> check_renewal() { return {}; }
  // Fails the call in flight and all later ones. Any thread may call this function.
  virtual void cancel() {}
};

}  // namespace bellwether::bucket
