// What the tests of syslog share: a node that answers what the test says, and remembers what it was told.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "service/service.hpp"

namespace bellwether::syslog {

class FakeService : public service::Service {
 public:
  Packet status() override { return StatusAnswer{}; }
  Packet members() override { return MembersAnswer{}; }
  Packet leader() override { return LeaderAnswer{}; }
  std::vector<Sighting> elections() override { return {}; }
  std::vector<Check> readiness() override { return {}; }
  bool is_known_as(std::string_view) override { return false; }
  std::string metrics() override { return {}; }
  void on_refused(Speaker speaker, ErrorCode reason) override {
    if (speaker == Speaker::syslog) refused.push_back(reason);
  }
  void warn(const std::string& text) override { warnings.push_back(text); }
  void append(AppendRequest request, OnAnswered done) override {
    appended.push_back(std::move(request));
    answers.push_back(std::move(done));
    if (answer) answer_next(*answer);
  }
  void register_producer(ClientName, OnAnswered) override {}
  std::unique_ptr<Reading> read(const TailRequest&, OnMore) override { return nullptr; }

  void answer_next(const Packet& packet) {
    const auto done = std::move(answers.front());
    answers.pop_front();
    done(packet);
  }

  std::vector<ErrorCode> refused;
  std::vector<std::string> warnings;
  std::vector<AppendRequest> appended;
  std::optional<Packet> answer;  // given at once
  std::deque<OnAnswered> answers;
};

}  // namespace bellwether::syslog
