#include "access/given_certificate.hpp"

#include <openssl/err.h>
#include <openssl/pem.h>

#include <algorithm>
#include <ctime>
#include <utility>

namespace bellwether::access {
namespace {

using Memory = std::unique_ptr<BIO, Freed<BIO_free_all>>;

Memory memory_of(const std::string& text) {
  return Memory(made(BIO_new_mem_buf(text.data(), static_cast<int>(text.size()))));
}

// OpenSSL would ask for the password at the terminal.
int no_password(char*, int, int, void*) { return 0; }

std::unexpected<Error> useless(const char* why) { return failure(std::errc::invalid_argument, why); }

}  // namespace

Result<GivenCertificate> GivenCertificate::read(const std::string& pem) {
  GivenCertificate given;
  const Memory for_key = memory_of(pem);
  given.key_.reset(PEM_read_bio_PrivateKey(for_key.get(), nullptr, no_password, nullptr));
  const Memory certificates = memory_of(pem);
  while (X509* next = PEM_read_bio_X509(certificates.get(), nullptr, no_password, nullptr))
    given.chain_.emplace_back(next);
  ERR_clear_error();
  if (given.chain_.empty()) return useless("has no certificate in PEM");
  if (!given.key_) {
    return useless(
        "has no private key in PEM that can be read without a password: give --certificate twice if the key "
        "has "
        "a file of its own");
  }
  const auto own = std::ranges::find_if(given.chain_, [&](const Certificate& certificate) {
    return X509_check_private_key(certificate.get(), given.key_.get()) == 1;
  });
  ERR_clear_error();
  if (own == given.chain_.end()) return useless("has a private key that belongs to none of its certificates");
  given.certificate_ = std::move(*own);
  given.chain_.erase(own);
  return given;
}

bool GivenCertificate::is_for(std::string_view host, const std::string& address) const {
  if (host.empty()) return X509_check_ip_asc(certificate_.get(), address.c_str(), 0) == 1;
  return X509_check_host(certificate_.get(), host.data(), host.size(), 0, nullptr) == 1 ||
         X509_check_ip_asc(certificate_.get(), std::string(host).c_str(), 0) == 1;
}

std::uint64_t GivenCertificate::ends_ms() const {
  std::tm end{};
  done(ASN1_TIME_to_tm(X509_get0_notAfter(certificate_.get()), &end));
  return static_cast<std::uint64_t>(std::max<std::time_t>(::timegm(&end), 0)) * 1000;
}

}  // namespace bellwether::access
