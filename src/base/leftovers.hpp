// base/leftovers.hpp: the parts of large structures that a thread has let go of and not freed yet. To free a store of 700,000 keys
// in one go takes 0.3 s, so a thread that must not be held up frees a share at once and the rest in later turns (docs/internals/calm.md, CA5).
// Units:   a weight of 1 is about what it takes to free one small record.
// Threads: a Leftovers serves the thread that made it. Threads without one free everything at once.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

namespace bellwether {

class Leftovers {
 public:
  static constexpr std::size_t weight_at_once = 1'000;

  // The destructor of each part of a structure has one of these while it frees the parts below.
  class Freeing {
   public:
    explicit Freeing(std::size_t weight) {
      if (depth_++ == 0) freed_ = 0;
      freed_ += weight;
    }
    ~Freeing() { --depth_; }
    Freeing(const Freeing&) = delete;
    Freeing& operator=(const Freeing&) = delete;

    // Frees what the pointer owns, now or later.
    template <typename Pointer>
    void let_go(Pointer part) const {
      if (part && freed_ >= weight_at_once && of_thread_ != nullptr)
        of_thread_->add(std::make_shared<Pointer>(std::move(part)));
    }
  };

  // `on_some` is called when a list that was empty gets a part. It must not free any by itself.
  explicit Leftovers(std::function<void()> on_some) : on_some_(std::move(on_some)) { of_thread_ = this; }
  ~Leftovers() {
    if (of_thread_ == this) of_thread_ = nullptr;
  }
  Leftovers(const Leftovers&) = delete;
  Leftovers& operator=(const Leftovers&) = delete;

  // Frees one share, and calls `on_some` again if more is left.
  void free_some() {
    for (const Freeing turn(0); !parts_.empty() && freed_ < weight_at_once;) {
      const std::shared_ptr<void> part = std::move(parts_.back());
      parts_.pop_back();
    }
    is_announced_ = !parts_.empty();
    if (is_announced_) on_some_();
  }

 private:
  void add(std::shared_ptr<void> part) {
    parts_.push_back(std::move(part));
    if (!std::exchange(is_announced_, true)) on_some_();
  }

  static inline thread_local Leftovers* of_thread_ = nullptr;
  // So many Freeing stand within each other, and they have freed so much since the outermost one began.
  static inline thread_local std::size_t depth_ = 0;
  static inline thread_local std::size_t freed_ = 0;

  const std::function<void()> on_some_;
  std::vector<std::shared_ptr<void>> parts_;
  bool is_announced_ = false;
};

}  // namespace bellwether
