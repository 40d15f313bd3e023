#include "access/key_bytes.hpp"

#include <openssl/crypto.h>

#include <utility>

#include "access/openssl_types.hpp"
#include "access/secure_heap.hpp"

namespace bellwether::access {
namespace {

void* secure_memory(std::size_t size) {
  lock_secure_heap();
  return OPENSSL_secure_zalloc(size);
}

}  // namespace

KeyBytes::KeyBytes(std::size_t size)
    : data_(static_cast<unsigned char*>(made(secure_memory(size)))), size_(size) {}

KeyBytes::~KeyBytes() { OPENSSL_secure_clear_free(data_, size_); }

KeyBytes::KeyBytes(KeyBytes&& other) noexcept
    : data_(std::exchange(other.data_, nullptr)), size_(std::exchange(other.size_, 0)) {}

}  // namespace bellwether::access
