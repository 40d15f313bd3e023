#include "access/keys.hpp"

#include <openssl/core_names.h>
#include <openssl/hmac.h>
#include <openssl/obj_mac.h>

#include <string_view>
#include <vector>

namespace bellwether::access {
namespace {

template <auto free_it>
using Owned = Freed<free_it>;

// The bytes are a number x. The private key is (x mod (n - 1)) + 1, where n is the order of the curve, so that every key is
// as likely as any other.
PrivateKey key_on_p256(const KeyBytes& bytes) {
  const std::unique_ptr<EC_GROUP, Owned<EC_GROUP_free>> group(
      made(EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1)));
  const std::unique_ptr<BN_CTX, Owned<BN_CTX_free>> scratch(made(BN_CTX_secure_new()));
  const std::unique_ptr<BIGNUM, Owned<BN_clear_free>> number(made(BN_secure_new()));
  const std::unique_ptr<BIGNUM, Owned<BN_free>> one_less(made(BN_dup(EC_GROUP_get0_order(group.get()))));
  made(BN_bin2bn(bytes.span().data(), static_cast<int>(bytes.span().size()), number.get()));
  done(BN_sub_word(one_less.get(), 1));
  BN_set_flags(number.get(), BN_FLG_CONSTTIME);
  done(BN_mod(number.get(), number.get(), one_less.get(), scratch.get()));
  done(BN_add_word(number.get(), 1));

  const std::unique_ptr<EC_POINT, Owned<EC_POINT_free>> point(made(EC_POINT_new(group.get())));
  done(EC_POINT_mul(group.get(), point.get(), number.get(), nullptr, nullptr, scratch.get()));
  std::vector<unsigned char> public_key(
      EC_POINT_point2oct(group.get(), point.get(), POINT_CONVERSION_UNCOMPRESSED, nullptr, 0, scratch.get()));
  BELLWETHER_ASSERT(!public_key.empty());
  EC_POINT_point2oct(group.get(), point.get(), POINT_CONVERSION_UNCOMPRESSED, public_key.data(),
                     public_key.size(), scratch.get());

  const std::unique_ptr<OSSL_PARAM_BLD, Owned<OSSL_PARAM_BLD_free>> builder(made(OSSL_PARAM_BLD_new()));
  done(OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, SN_X9_62_prime256v1, 0));
  done(OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_PRIV_KEY, number.get()));
  done(OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, public_key.data(),
                                        public_key.size()));
  const std::unique_ptr<OSSL_PARAM, Owned<OSSL_PARAM_free>> parameters(
      made(OSSL_PARAM_BLD_to_param(builder.get())));
  const std::unique_ptr<EVP_PKEY_CTX, Owned<EVP_PKEY_CTX_free>> context(
      made(EVP_PKEY_CTX_new_from_name(nullptr, "EC", nullptr)));
  done(EVP_PKEY_fromdata_init(context.get()));
  EVP_PKEY* key = nullptr;
  done(EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_KEYPAIR, parameters.get()));
  return PrivateKey(key);
}

Keys::Digest digest_of(std::span<const unsigned char> bytes, const KeyBytes& key) {
  Keys::Digest digest{};
  made(HMAC(EVP_sha256(), key.span().data(), static_cast<int>(key.span().size()), bytes.data(), bytes.size(),
            digest.data(), nullptr));
  return digest;
}

}  // namespace

KeyBytes derived(const Secret& secret, std::string_view label, std::size_t size) {
  const std::unique_ptr<EVP_KDF, Owned<EVP_KDF_free>> hkdf(made(EVP_KDF_fetch(nullptr, "HKDF", nullptr)));
  const std::unique_ptr<EVP_KDF_CTX, Owned<EVP_KDF_CTX_free>> context(made(EVP_KDF_CTX_new(hkdf.get())));
  // OpenSSL takes parameters as pointers that are not const, and only reads these.
  std::string digest = "SHA256";
  std::string info(label);
  const auto key = secret.bytes.span();
  const OSSL_PARAM parameters[] = {
      OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, digest.data(), 0),
      OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_KEY, const_cast<unsigned char*>(key.data()),
                                        key.size()),
      OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_INFO, info.data(), info.size()),
      OSSL_PARAM_construct_end()};
  KeyBytes bytes(size);
  done(EVP_KDF_derive(context.get(), bytes.span().data(), size, parameters));
  return bytes;
}

Keys::Keys(const Secret& secret)
    : authority_(key_on_p256(derived(secret, "bellwether authority 1", 48))),
      clients_(key_on_p256(derived(secret, "bellwether clients 1", 48))),
      mark_(mark_of(*authority_)),
      tokens_(derived(secret, "bellwether tokens 1", 32)),
      members_(derived(secret, "bellwether members 1", 32)) {}

Keys::Digest Keys::digest_for_token(std::span<const unsigned char> bytes) const {
  return digest_of(bytes, tokens_);
}
Keys::Digest Keys::digest_for_proof(std::span<const unsigned char> bytes) const {
  return digest_of(bytes, members_);
}

}  // namespace bellwether::access
