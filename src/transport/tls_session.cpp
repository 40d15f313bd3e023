#include "transport/tls_session.hpp"

#include <openssl/err.h>

#include <algorithm>
#include <asio/error.hpp>
#include <cerrno>
#include <cstring>

namespace bellwether::transport {
namespace {

constexpr std::size_t tls_record_bytes = 16 * 1024;
constexpr std::size_t written_at_once_max = 1024 * 1024;
constexpr std::size_t read_ahead_bytes = 64 * 1024;
constexpr int records_at_once_max = 64;

// Walks over what is to be written, a record at a time. Small pieces are joined, large ones are encrypted from where they are.
class Records {
 public:
  explicit Records(std::span<const asio::const_buffer> buffers) : buffers_(buffers) { skip_empty(); }

  bool is_over() const { return buffers_.empty(); }

  std::span<const std::byte> next() const {
    const auto front = rest_of_front();
    if (front.size() >= tls_record_bytes || buffers_.size() == 1)
      return front.first(std::min(front.size(), tls_record_bytes));
    static thread_local std::array<std::byte, tls_record_bytes> joined;
    std::size_t size = 0;
    std::size_t skipped = taken_;
    for (const asio::const_buffer& buffer : buffers_) {
      const std::size_t piece = std::min(buffer.size() - skipped, joined.size() - size);
      if (piece > 0)
        std::memcpy(joined.data() + size, static_cast<const std::byte*>(buffer.data()) + skipped, piece);
      size += piece;
      skipped = 0;
      if (size == joined.size()) break;
    }
    return std::span(joined).first(size);
  }

  void take(std::size_t bytes) {
    taken_ += bytes;
    while (!buffers_.empty() && taken_ >= buffers_.front().size()) {
      taken_ -= buffers_.front().size();
      buffers_ = buffers_.subspan(1);
    }
  }

 private:
  std::span<const std::byte> rest_of_front() const {
    const auto& front = buffers_.front();
    return {static_cast<const std::byte*>(front.data()) + taken_, front.size() - taken_};
  }
  void skip_empty() { take(0); }

  std::span<const asio::const_buffer> buffers_;
  std::size_t taken_ = 0;  // of the front
};

// All connections of a thread share one list of errors, and errno is only set where a call of the system fails.
void forget_errors() {
  ERR_clear_error();
  errno = 0;
}

}  // namespace

TlsSession::TlsSession(SSL_CTX& context, int descriptor) : ssl_(access::made(SSL_new(&context))) {
  access::done(SSL_set_fd(ssl_.get(), descriptor));
  SSL_set_app_data(ssl_.get(), this);
}

TlsSession::~TlsSession() = default;

// The name of a server is never an IP address (RFC 6066, section 3).
void TlsSession::expect_host(const std::string& host) {
  // Any trusted certificate ends the chain, also an intermediate CA, as for curl and Go.
  X509_VERIFY_PARAM_set_flags(SSL_get0_param(ssl_.get()), X509_V_FLAG_PARTIAL_CHAIN);
  if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl_.get()), host.c_str()) == 1) return;
  std::string name = host;
  if (name.size() > 1 && name.ends_with('.')) name.pop_back();
  access::done(SSL_set1_host(ssl_.get(), name.c_str()));
  // This is SSL_set_tlsext_host_name(), whose macro has a cast in the style of C.
  SSL_ctrl(ssl_.get(), SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, name.data());
}

TlsSession::Step TlsSession::shake_hands() {
  forget_errors();
  return result_of(SSL_do_handshake(ssl_.get()));
}

TlsSession::Step TlsSession::read(std::span<std::byte> into) {
  std::size_t filled = 0;
  for (int records = 0; filled < into.size() && records < records_at_once_max; ++records) {
    forget_errors();
    std::size_t size = 0;
    const int status = SSL_read_ex(ssl_.get(), into.data() + filled, into.size() - filled, &size);
    filled += size;
    if (status == 1) continue;
    const Step end = result_of(status);
    return filled > 0 ? Step{filled} : end;  // the next step finds the same end
  }
  return {filled};
}

TlsSession::Step TlsSession::peek() {
  forget_errors();
  std::byte first{};
  std::size_t size = 0;
  Step step = result_of(SSL_peek_ex(ssl_.get(), &first, 1, &size));
  step.bytes = size;
  return step;
}

TlsSession::Step TlsSession::write(std::span<const asio::const_buffer> buffers) {
  std::size_t written = 0;
  for (Records records(buffers); !records.is_over() && written < written_at_once_max;) {
    const auto record = records.next();
    forget_errors();
    std::size_t size = 0;
    const int status = SSL_write_ex(ssl_.get(), record.data(), record.size(), &size);
    if (status != 1) {
      const Step end = result_of(status);
      return written > 0 ? Step{written} : end;
    }
    written += size;
    records.take(size);
  }
  return {written};
}

TlsSession::Step TlsSession::result_of(int status) {
  if (status == 1) return {};
  const int system_error = errno;
  switch (SSL_get_error(ssl_.get(), status)) {
    case SSL_ERROR_WANT_READ:
      return {0, Wait::input};
    // The socket is writable when a handshake pauses, so the handshake continues in the event loop's next turn.
    case SSL_ERROR_WANT_RETRY_VERIFY:
    case SSL_ERROR_WANT_WRITE:
      return {0, Wait::output};
    case SSL_ERROR_ZERO_RETURN:
      return {0, Wait::nothing, asio::error::eof};
    case SSL_ERROR_SYSCALL:
      if (system_error == 0) return {0, Wait::nothing, asio::error::eof};
      return {0, Wait::nothing, {system_error, std::system_category()}};
    default:
      break;
  }
  if (const char* reason = ERR_reason_error_string(ERR_peek_error()); reason != nullptr && problem.empty()) {
    problem = reason;
    if (ERR_GET_REASON(ERR_peek_error()) == SSL_R_CERTIFICATE_VERIFY_FAILED)
      problem.append(": ").append(X509_verify_cert_error_string(verify_result()));
  }
  return {0, Wait::nothing, std::make_error_code(std::errc::protocol_error)};
}

void TlsSession::trust() {
  SSL_set_default_read_buffer_len(ssl_.get(), read_ahead_bytes);
  SSL_set_read_ahead(ssl_.get(), 1);
}

TlsSession::Wait TlsSession::say_end() {
  forget_errors();
  const bool is_said = (SSL_get_shutdown(ssl_.get()) & SSL_SENT_SHUTDOWN) != 0 && has_said_end_;
  if (is_said || SSL_is_init_finished(ssl_.get()) != 1) return Wait::nothing;
  const int status = SSL_shutdown(ssl_.get());
  has_said_end_ = status >= 0;
  return has_said_end_ || SSL_get_error(ssl_.get(), status) != SSL_ERROR_WANT_WRITE ? Wait::nothing
                                                                                    : Wait::output;
}

TlsSession::Exported TlsSession::exported() const {
  Exported bytes{};
  access::done(SSL_export_keying_material(ssl_.get(), bytes.data(), bytes.size(),
                                          access::exporter_label.data(), access::exporter_label.size(),
                                          nullptr, 0, 0));
  return bytes;
}

bool TlsSession::speaks_to_bellwether() const {
  const unsigned char* name = nullptr;
  unsigned size = 0;
  SSL_get0_alpn_selected(ssl_.get(), &name, &size);
  return std::string_view(reinterpret_cast<const char*>(name), size) == bellwether_protocol;
}

}  // namespace bellwether::transport
