#include "api/kafka/request_context.hpp"

#include "service/audit.hpp"

namespace bellwether::kafka {

RequestContext::RequestContext(service::Service& service, asio::any_io_executor executor,
                               std::weak_ptr<Connection> connection, std::shared_ptr<Client> client,
                               std::uint64_t slot, Bytes frame, const Header& header)
    : service_(service),
      executor_(std::move(executor)),
      connection_(std::move(connection)),
      client_(std::move(client)),
      slot_(slot),
      frame_(std::move(frame)),
      header_(header) {}

RequestContext::~RequestContext() {
  if (!has_responded_) disconnect();
}

bool RequestContext::is_gone() const {
  const auto connection = connection_.lock();
  return !connection || !connection->is_open();
}

std::size_t RequestContext::output_share() const {
  const auto connection = connection_.lock();
  return connection ? connection->output_share() : 0;
}

service::Requester RequestContext::requester() const {
  auto is_gone = [weak = connection_] {
    const auto connection = weak.lock();
    return !connection || !connection->is_open();
  };
  return {client_.get(), std::move(is_gone)};
}

void RequestContext::send(Encoded response) {
  Chunks& body = response.body;
  const bool has_header = header_.response_header != ResponseHeader::none;
  const bool is_flexible = header_.response_header == ResponseHeader::flexible;
  Wire prefix = Wire::writing({.number = 0, .is_flexible = is_flexible});
  prefix.constant(static_cast<std::int32_t>(body.size() + (has_header ? 4 : 0) + (is_flexible ? 1 : 0)));
  if (has_header) prefix.constant(header_.correlation_id);
  prefix.tagged_fields();
  body.all.insert(body.all.begin(), prefix.take_output().all.front());
  complete(std::move(body), response.first_error);
}

void RequestContext::skip_response(Code outcome) { complete({}, outcome); }

void RequestContext::complete(Chunks frame, Code outcome) {
  if (std::exchange(has_responded_, true)) return;
  if (is_authorization_failure(outcome))
    service::audit_refusal(service_.audit_trail(), actor(), name(),
                           denial_.empty() ? name_of(outcome) : denial_);
  // The callback may be the last owner of this context, so it is destroyed last.
  const auto callback = std::exchange(on_interrupt_, nullptr);
  if (const auto connection = connection_.lock()) connection->complete(*this, std::move(frame), outcome);
}

void RequestContext::disconnect() {
  if (const auto connection = connection_.lock()) connection->disconnect();
}

void RequestContext::close_after_responses() {
  if (const auto connection = connection_.lock()) connection->close_after_responses();
}

void RequestContext::authenticate(transport::Standing standing) {
  if (const auto connection = connection_.lock()) connection->authenticate(std::move(standing));
}

PauseHandle RequestContext::pause_requests() {
  const auto connection = connection_.lock();
  return connection ? connection->pause_requests() : nullptr;
}

void RequestContext::warn(const std::string& what) {
  if (const auto connection = connection_.lock()) connection->warn(header_.client_id, what);
}

void RequestContext::audit(const std::string& what) const {
  if (!what.empty()) service_.audit(service::audit_line(grant().get(), client_->host, "Kafka", what));
}

bool RequestContext::refuses(const service::Need& need) const {
  const auto denial = service::refuse(grant(), need);
  if (denial) note_denial(denial->message);
  return denial.has_value();
}

void RequestContext::note_denial(const std::string& why) const {
  if (denial_.empty()) denial_ = why;
}

void RequestContext::note_missing_token(const access::MissingCredential& lacks) {
  if (const auto connection = connection_.lock()) connection->note_missing_token(header_.client_id, lacks);
}

void RequestContext::interrupt() {
  is_interrupted_ = true;
  if (const auto callback = std::exchange(on_interrupt_, nullptr)) callback();
}

}  // namespace bellwether::kafka
