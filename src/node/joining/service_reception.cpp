#include "node/joining/service_reception.hpp"

#include <algorithm>
#include <utility>

#include "node/options/host_names.hpp"
#include "node/report/refusals.hpp"

namespace bellwether::node {
namespace {

Packet not_yet() {
  return refusal(ErrorCode::no_leader, "this node has not joined a cluster yet", "try again soon");
}

}  // namespace

void ServiceReception::hand_over_to(service::Service& member) {
  member_ = &member;
  for (const auto& waiting : std::exchange(waiting_, {})) {
    if (const auto joined = waiting.lock()) (*joined)();
  }
}

Packet ServiceReception::status() { return member_ != nullptr ? member_->status() : not_yet(); }
Packet ServiceReception::members() { return member_ != nullptr ? member_->members() : not_yet(); }
Packet ServiceReception::leader() { return member_ != nullptr ? member_->leader() : not_yet(); }

std::vector<service::Service::Sighting> ServiceReception::elections() {
  return member_ != nullptr ? member_->elections() : std::vector<Sighting>();
}

std::vector<service::Service::Check> ServiceReception::readiness() {
  if (member_ != nullptr) return member_->readiness();
  return {{"leader", false, "no-leader", "this node has not joined a cluster yet"}};
}

bool ServiceReception::is_known_as(std::string_view host) {
  const bool is_own =
      std::ranges::any_of(own_names_, [&](const auto& name) { return is_same_host(name, host); });
  return is_own || (member_ != nullptr && member_->is_known_as(host));
}

void ServiceReception::append(AppendRequest request, OnAnswered done) {
  if (member_ == nullptr) return done(not_yet());
  member_->append(std::move(request), std::move(done));
}

void ServiceReception::register_producer(ClientName client, OnAnswered done) {
  if (member_ == nullptr) return done(not_yet());
  member_->register_producer(std::move(client), std::move(done));
}

std::unique_ptr<service::Service::Reading> ServiceReception::read(const TailRequest& request,
                                                                  OnMore on_more) {
  if (member_ == nullptr) return std::make_unique<RefusedReading>(not_yet());
  return member_->read(request, std::move(on_more));
}

std::unique_ptr<service::Service::Reading> ServiceReception::begin_reading(const ReadRequest& request,
                                                                           const service::GrantPtr& grant,
                                                                           OnMore on_more) {
  if (member_ == nullptr) return std::make_unique<RefusedReading>(not_yet());
  return member_->begin_reading(request, grant, std::move(on_more));
}

void ServiceReception::learn_revoked(OnAnswered done) {
  if (member_ == nullptr) return done(not_yet());
  member_->learn_revoked(std::move(done));
}

void ServiceReception::move_leader(NodeId member, OnAnswered done) {
  if (member_ == nullptr) return done(not_yet());
  member_->move_leader(member, std::move(done));
}

std::shared_ptr<void> ServiceReception::when_member(std::function<void()> joined) {
  if (member_ != nullptr) return joined(), nullptr;
  std::erase_if(waiting_, [](const auto& waiting) { return waiting.expired(); });
  const auto kept = std::make_shared<std::function<void()>>(std::move(joined));
  waiting_.push_back(kept);
  return kept;
}

}  // namespace bellwether::node
