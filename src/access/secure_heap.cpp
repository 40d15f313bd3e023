#include "access/secure_heap.hpp"

#include <openssl/crypto.h>

#include "access/key_bytes.hpp"

// This function of <sanitizer/lsan_interface.h> is null unless the program has the leak sanitizer.
extern "C" [[gnu::weak]] void register_leak_roots(const void* begin,
                                                  std::size_t bytes) __asm__("__lsan_register_root_region");

namespace bellwether::access {
namespace {

constexpr std::size_t smallest_piece_bytes = 32;
constexpr std::size_t secure_heap_bytes = secure_pieces_max * smallest_piece_bytes;

// Only the secure heap points to the ciphers of OpenSSL's random generators. The sanitizer does not search mapped
// memory by itself, so it would report them as leaks of any program that uses the client library.
void show_heap_to_leak_sanitizer() {
  if (register_leak_roots == nullptr) return;
  // OpenSSL has no call that returns the heap's address.
  void* const whole = OPENSSL_secure_malloc(secure_heap_bytes);
  if (whole != nullptr) register_leak_roots(whole, secure_heap_bytes);
  OPENSSL_secure_free(whole);
}

bool make_secure_heap() {
  // OpenSSL returns 2 for a heap that it could make and not protect.
  const int status = CRYPTO_secure_malloc_init(secure_heap_bytes, smallest_piece_bytes);
  if (status != 0) show_heap_to_leak_sanitizer();
  return status == 1;
}

}  // namespace

bool lock_secure_heap() {
  static const bool is_locked = make_secure_heap();
  return is_locked;
}

}  // namespace bellwether::access
