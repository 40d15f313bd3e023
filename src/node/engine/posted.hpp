// node/engine/posted.hpp: brings a result from another thread to the I/O thread.
#pragma once

#include <asio/post.hpp>
#include <utility>

namespace bellwether::node {

// Returns a function that any thread may call. `executor` then calls `callback` with the same arguments.
auto posted_to(auto executor, auto callback) {
  return [executor, callback](auto... arguments) {
    asio::post(executor, [call = callback, ... arguments = std::move(arguments)]() mutable {
      call(std::move(arguments)...);
    });
  };
}

}  // namespace bellwether::node
