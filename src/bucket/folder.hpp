// bucket/folder.hpp: the objects of one cluster in a bucket, and their key.
// Threads: any, each with its own store.
#pragma once

#include <map>

#include "bucket/cipher.hpp"
#include "bucket/listing.hpp"
#include "bucket/object_body.hpp"

namespace bellwether::bucket {

// An error with this code says that the folder has objects of another key (OS3).
constexpr std::errc other_key = std::errc::operation_not_permitted;

class Folder {
 public:
  // `path` is "PREFIX/CLUSTER/".
  Folder(std::string path, Cipher cipher) : path_(std::move(path)), cipher_(std::move(cipher)) {}

  const std::string& path() const { return path_; }
  std::string cluster() const;
  const std::string& mark() const { return cipher_.mark(); }
  std::string key_of(const ObjectName& name) const { return ObjectKey{path_, cipher_.mark(), name}.text(); }

  // Fails if an object with this mark has another key.
  Result<void> check_mark(const std::string& found) const;
  Result<Listing> list(ObjectStore& store) const;
  Bytes encrypt(const ObjectName& name, std::string body) const;
  // Downloads, decrypts and verifies an object.
  Result<ObjectBody> get(ObjectStore& store, const ObjectName& name) const;
  // Returns a clause that names the object and says what has happened to it. See is_loss().
  std::string describe_loss(const ObjectName& name, std::error_code code) const;

 private:
  std::string label_of(const ObjectName& name) const {
    return ObjectKey{cluster() + "/", cipher_.mark(), name}.text();
  }

  std::string path_;
  Cipher cipher_;
};

using ObjectsByMark = std::map<std::string, std::vector<ListedObject>>;

// Returns the objects below the prefix by their folders. Keys in another format are left out.
Result<std::map<std::string, ObjectsByMark>> list_folders(ObjectStore& store, const std::string& prefix);
Result<void> check_marks(const ObjectsByMark& objects, const std::string& own_mark);

}  // namespace bellwether::bucket
