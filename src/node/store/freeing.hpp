// node/store/freeing.hpp: frees old versions of the store in turns with the node's other work (docs/internals/calm.md, CA5).
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <cstddef>

#include "base/leftovers.hpp"
#include "base/lifetime.hpp"
#include "base/step_name.hpp"

namespace bellwether::node {

class FreeingTurns {
 public:
  explicit FreeingTurns(asio::io_context& io) : io_(io), leftovers_([this] { post_turn(); }) {}

 private:
  void post_turn() {
    asio::post(io_, lifetime_.guard([this] {
      name_.begin();
      leftovers_.free_some();
      sort_freed_blocks();
    }));
  }

  // glibc sorts freed blocks into its lists at the next request that its small cache cannot serve, up to 10,000 at a time. Such a
  // request behind each turn keeps that work from gathering for some client's step.
  static void sort_freed_blocks() {
    constexpr std::size_t uncached_bytes = 4096;
    void* volatile block = ::operator new(uncached_bytes);
    ::operator delete(block);
  }

  asio::io_context& io_;
  const StepName name_{"freeing"};
  Lifetime lifetime_;
  Leftovers leftovers_;
};

}  // namespace bellwether::node
