#include "access/mark.hpp"

#include "base/hex.hpp"

namespace bellwether::access {

Mark mark_of(EVP_PKEY& authority) {
  unsigned char* der = nullptr;
  const int size = i2d_PUBKEY(&authority, &der);
  BELLWETHER_ASSERT(size > 0);
  const Mark mark = fingerprint_of({der, static_cast<std::size_t>(size)});
  OPENSSL_free(der);
  return mark;
}

std::string to_string(const Mark& mark) { return hex_of_bytes(mark); }

}  // namespace bellwether::access
