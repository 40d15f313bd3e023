// What the tests of syslog share: a node that answers what the test says, and remembers what it was told.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "../../service/idle_service.hpp"

namespace bellwether::syslog {

class FakeService : public service::IdleService {
 public:
  void on_refused(Speaker speaker, ErrorCode reason) override {
    if (speaker == Speaker::syslog) refused.push_back(reason);
  }
  void warn(const std::string& text) override { warnings.push_back(text); }
  service::TopicService* logs() override { return &fake_topics; }

  void answer_next(const Packet& packet) {
    const auto done = std::move(answers.front());
    answers.pop_front();
    done(packet);
  }

  struct FakeLogs : service::IdleLogs {
    explicit FakeLogs(FakeService& owner) : fake(owner) {}
    using IdleLogs::append;
    void append(AppendRequest request, OnAppended done) override {
      fake.appended.push_back(std::move(request));
      fake.answers.push_back(service::from_packet(std::move(done)));
      if (fake.answer) fake.answer_next(*fake.answer);
    }
    FakeService& fake;
  };

  FakeLogs fake_topics{*this};
  std::vector<ErrorCode> refused;
  std::vector<std::string> warnings;
  std::vector<AppendRequest> appended;
  std::optional<Packet> answer;  // given at once
  std::deque<OnAnswered> answers;
};

}  // namespace bellwether::syslog
