#include "api/kafka/call.hpp"

namespace bellwether::kafka {

Call::Call(service::Service& service, std::weak_ptr<Line> line, std::shared_ptr<Client> client,
           std::uint64_t slot, Bytes frame, const Header& header)
    : service_(service),
      line_(std::move(line)),
      client_(std::move(client)),
      slot_(slot),
      frame_(std::move(frame)),
      header_(header) {}

Call::~Call() {
  if (!is_answered_) hang_up();
}

bool Call::is_gone() const {
  const auto line = line_.lock();
  return !line || !line->is_open();
}

std::size_t Call::output_share() const {
  const auto line = line_.lock();
  return line ? line->output_share() : 0;
}

service::Requester Call::requester() const {
  auto is_gone = [weak = line_] {
    const auto line = weak.lock();
    return !line || !line->is_open();
  };
  return {client_.get(), std::move(is_gone)};
}

void Call::send(Encoded answer) {
  Pieces& body = answer.body;
  const bool has_header = header_.answer != AnswerHeader::none;
  const bool is_flexible = header_.answer == AnswerHeader::flexible;
  Wire front = Wire::writing({.number = 0, .is_flexible = is_flexible});
  front.constant(static_cast<std::int32_t>(body.size() + (has_header ? 4 : 0) + (is_flexible ? 1 : 0)));
  if (has_header) front.constant(header_.correlation);
  front.tagged_fields();
  body.all.insert(body.all.begin(), front.take_output().all.front());
  fill(std::move(body), answer.first_error);
}

void Call::answer_nothing(Code outcome) { fill({}, outcome); }

void Call::fill(Pieces frame, Code outcome) {
  if (std::exchange(is_answered_, true)) return;
  // The function may be the last owner of this call, so it is destroyed at the very end.
  const auto hurry = std::exchange(hurry_, nullptr);
  if (const auto line = line_.lock()) line->fill(*this, std::move(frame), outcome);
}

void Call::hang_up() {
  if (const auto line = line_.lock()) line->hang_up();
}

void Call::close_after_answers() {
  if (const auto line = line_.lock()) line->close_after_answers();
}

void Call::log_in(transport::Standing standing) {
  if (const auto line = line_.lock()) line->log_in(std::move(standing));
}

std::shared_ptr<void> Call::hold_back_next() {
  const auto line = line_.lock();
  return line ? line->hold_back_calls() : nullptr;
}

void Call::complain(const std::string& what) {
  if (const auto line = line_.lock()) line->complain(header_.client_id, what);
}

void Call::hurry() {
  is_hurried_ = true;
  if (const auto hurry = std::exchange(hurry_, nullptr)) hurry();
}

}  // namespace bellwether::kafka
