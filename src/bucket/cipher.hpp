// bucket/cipher.hpp: encrypts the objects of a backup with AES-256-GCM (docs/internals/bucket.md, OS3).
// Threads: any.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "access/secret.hpp"
#include "base/bytes.hpp"

namespace bellwether::bucket {

class Cipher {
 public:
  // A cipher without a secret leaves objects as they are.
  Cipher() = default;
  explicit Cipher(access::Secret secret);

  const std::string& mark() const { return mark_; }
  // `name` is the object's key from the cluster's id on. Both functions work in place.
  Bytes encrypt(const std::string& name, std::string body) const;
  // Returns nullopt if the object was changed or renamed.
  std::optional<Bytes> decrypt(const std::string& name, std::string object) const;

 private:
  std::string mark_ = "none";
  std::shared_ptr<const access::Secret> secret_;
};

}  // namespace bellwether::bucket
