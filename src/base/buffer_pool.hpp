// base/buffer_pool.hpp: keeps large transfer buffers out of the heap. A node's cache holds them for a while and frees them
// in order. In the heap, a small allocation then splits the hole, the next buffer no longer fits, and the resident size
// creeps up for as long as the load lasts. A new mapping for each buffer would instead cost a page fault for each page.
// Errors:  std::bad_alloc, as of new.
// Threads: any.
#pragma once

#include <cstddef>
#include <memory>
#include <mutex>
#include <span>
#include <vector>

namespace bellwether {

class BufferPool {
 public:
  // Other sizes come from the heap. It handles small buffers well, and larger ones are rare.
  static constexpr std::size_t pooled_bytes_min = 128UL * 1024;
  static constexpr std::size_t pooled_bytes_max = 9UL * 1024 * 1024;
  static constexpr std::size_t idle_buffer_bytes_max = 32UL * 1024 * 1024;

  BufferPool();
  // All buffers must have come back.
  ~BufferPool();

  // The buffer is not initialized, and occupies at most an eighth more than `bytes`, plus a page.
  std::shared_ptr<std::byte[]> take(std::size_t bytes);
  std::size_t idle_bytes() const;

 private:
  using Mapping = std::span<std::byte>;

  // Returns an empty mapping if none is idle.
  Mapping take_closest(std::size_t bytes);
  void give_back(Mapping mapping);

  // The mutex guards the other members.
  mutable std::mutex mutex_;
  std::vector<Mapping> idle_;
  std::size_t idle_bytes_ = 0;
};

// A node calls this function before it accepts connections. Other programs, above all those that link the client library,
// keep no idle buffers.
void pool_transfer_buffers();
// Returns an uninitialized buffer for bytes that a socket delivers, or that are read from a segment to be sent.
std::shared_ptr<std::byte[]> new_transfer_buffer(std::size_t bytes);

}  // namespace bellwether
