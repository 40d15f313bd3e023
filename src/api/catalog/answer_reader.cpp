#include "api/catalog/answer_reader.hpp"

#include <llhttp.h>

#include <algorithm>
#include <utility>

namespace bellwether::catalog {

struct AnswerReader::Impl {
  explicit Impl(bool answer_has_body) : has_body(answer_has_body) {
    llhttp_init(&parser, HTTP_RESPONSE, &settings());
    parser.data = this;
  }

  static Impl& of(llhttp_t* parser) { return *static_cast<Impl*>(parser->data); }
  static const llhttp_settings_t& settings();

  llhttp_t parser{};
  const bool has_body;
  int status = 0;
  std::string reason;
  std::string body;
  bool is_complete = false;
};

const llhttp_settings_t& AnswerReader::Impl::settings() {
  static const llhttp_settings_t all = [] {
    llhttp_settings_t made;
    llhttp_settings_init(&made);
    made.on_status = [](llhttp_t* parser, const char* at, std::size_t size) {
      std::string& reason = of(parser).reason;
      reason.append(at, std::min(size, body_bytes_max - std::min(body_bytes_max, reason.size())));
      return 0;
    };
    made.on_headers_complete = [](llhttp_t* parser) {
      Impl& impl = of(parser);
      const bool is_interim = parser->status_code < 200;  // 100 Continue: the answer is still to come
      if (is_interim) return impl.reason.clear(), 0;
      impl.status = parser->status_code;
      impl.is_complete = !impl.has_body;
      return impl.has_body ? 0 : 1;
    };
    made.on_body = [](llhttp_t* parser, const char* at, std::size_t size) {
      Impl& impl = of(parser);
      impl.body.append(at, std::min(size, body_bytes_max - impl.body.size()));
      impl.is_complete = impl.body.size() == body_bytes_max;
      return 0;
    };
    made.on_message_complete = [](llhttp_t* parser) {
      Impl& impl = of(parser);
      impl.is_complete = impl.is_complete || impl.status != 0;
      return 0;
    };
    return made;
  }();
  return all;
}

AnswerReader::AnswerReader(bool has_body) : impl_(std::make_unique<Impl>(has_body)) {}

AnswerReader::~AnswerReader() = default;

void AnswerReader::read(std::string_view bytes) {
  if (impl_->is_complete) return;
  const auto error = llhttp_execute(&impl_->parser, bytes.data(), bytes.size());
  impl_->is_complete = impl_->is_complete || error != HPE_OK;
}

bool AnswerReader::is_complete() const { return impl_->is_complete; }

int AnswerReader::status() const { return impl_->status; }

std::string AnswerReader::text() const { return std::to_string(impl_->status) + " " + impl_->reason; }

std::string AnswerReader::take_body() { return std::move(impl_->body); }

}  // namespace bellwether::catalog
