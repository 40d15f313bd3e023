// api/http/front_ends.hpp: several front ends as one. Each path belongs to the first that has it.
// Threads: the I/O thread.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/http/front_end.hpp"
#include "api/http/request.hpp"

namespace bellwether::http {

class FrontEnds : public FrontEnd {
 public:
  explicit FrontEnds(std::vector<std::shared_ptr<FrontEnd>> all) : all_(std::move(all)) {}

  bool has(std::string_view path) const override { return find(path) != all_.end(); }
  Subscription answer(const Request& request, asio::any_io_executor executor, OnResponse done) override {
    return (*find(target_of(request).path))->answer(request, std::move(executor), std::move(done));
  }
  std::string route_of(const Request& request) const override {
    return (*find(target_of(request).path))->route_of(request);
  }
  access::Right right_for(std::string_view path) const override { return (*find(path))->right_for(path); }
  std::string_view audited_protocol(std::string_view path) const override {
    return (*find(path))->audited_protocol(path);
  }
  std::size_t body_bytes_max(std::string_view path) const override {
    return (*find(path))->body_bytes_max(path);
  }
  transport::Admission* admission_for(std::string_view path) override {
    return (*find(path))->admission_for(path);
  }
  std::chrono::milliseconds membership_timeout(std::string_view path) const override {
    return (*find(path))->membership_timeout(path);
  }
  void reword(const Request& request, Refusal& refusal) const override {
    (*find(target_of(request).path))->reword(request, refusal);
  }

 private:
  std::vector<std::shared_ptr<FrontEnd>>::const_iterator find(std::string_view path) const {
    return std::ranges::find_if(all_, [path](const auto& one) { return one->has(path); });
  }

  std::vector<std::shared_ptr<FrontEnd>> all_;
};

}  // namespace bellwether::http
