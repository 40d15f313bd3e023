#include "bucket/cipher.hpp"

#include <openssl/rand.h>

#include "access/keys.hpp"

namespace bellwether::bucket {
namespace {

constexpr int nonce_bytes = 12;
constexpr int tag_bytes = 16;
constexpr std::size_t aes_key_bytes = 32;

// `object` consists of the nonce, the body and the tag. Returns false if the tag is wrong.
bool run_gcm(const access::Secret& secret, const std::string& name, std::string& object, bool encrypts) {
  const access::KeyBytes key = access::derived(secret, "bellwether backup 1" + name, aes_key_bytes);
  const std::unique_ptr<EVP_CIPHER_CTX, access::Freed<EVP_CIPHER_CTX_free>> context(
      access::made(EVP_CIPHER_CTX_new()));
  int size = static_cast<int>(object.size()) - nonce_bytes - tag_bytes;
  auto* nonce = reinterpret_cast<unsigned char*>(object.data());
  unsigned char* body = nonce + nonce_bytes;
  unsigned char* tag = body + size;
  if (encrypts) access::done(RAND_bytes(nonce, nonce_bytes));
  access::done(EVP_CipherInit_ex(context.get(), EVP_aes_256_gcm(), nullptr, key.span().data(), nonce,
                                 encrypts ? 1 : 0));
  access::done(EVP_CipherUpdate(context.get(), body, &size, body, size));
  if (!encrypts) access::done(EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_AEAD_SET_TAG, tag_bytes, tag));
  if (EVP_CipherFinal_ex(context.get(), tag, &size) != 1) return false;
  return !encrypts || EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_AEAD_GET_TAG, tag_bytes, tag) == 1;
}

}  // namespace

Cipher::Cipher(access::Secret secret)
    : mark_(access::to_string(access::Keys(secret).mark())),
      secret_(std::make_shared<access::Secret>(std::move(secret))) {}

Bytes Cipher::encrypt(const std::string& name, std::string body) const {
  if (secret_) {
    body.insert(0, nonce_bytes, '\0').append(tag_bytes, '\0');
    const bool is_encrypted = run_gcm(*secret_, name, body, true);
    BELLWETHER_ASSERT(is_encrypted);
  }
  return Bytes::of(std::move(body));
}

std::optional<Bytes> Cipher::decrypt(const std::string& name, std::string object) const {
  if (!secret_) return Bytes::of(std::move(object));
  const std::size_t size = object.size();
  if (size <= nonce_bytes + tag_bytes || !run_gcm(*secret_, name, object, false)) return std::nullopt;
  return Bytes::of(std::move(object)).slice(nonce_bytes, size - nonce_bytes - tag_bytes);
}

}  // namespace bellwether::bucket
