#include "base/buffer_pool.hpp"

#include <sys/mman.h>

#include <algorithm>
#include <new>

namespace bellwether {
namespace {

// This pool is never destroyed, because other threads may still free buffers while the process exits.
BufferPool* transfer_buffer_pool = nullptr;

std::shared_ptr<std::byte[]> heap_buffer(std::size_t bytes) {
  return std::shared_ptr<std::byte[]>(new std::byte[bytes]);
}

// A resized mapping keeps the pages that it has, so only the difference causes page faults (mremap(2)).
std::span<std::byte> fitted_mapping(std::span<std::byte> idle, std::size_t bytes) {
  if (idle.size() >= bytes && idle.size() <= bytes + bytes / 8) return idle;
  const std::size_t size = bytes + bytes / 16;
  void* const at = idle.empty()
                       ? mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)
                       : mremap(idle.data(), idle.size(), size, MREMAP_MAYMOVE);
  if (at != MAP_FAILED) return {static_cast<std::byte*>(at), size};
  if (!idle.empty()) munmap(idle.data(), idle.size());
  throw std::bad_alloc();
}

}  // namespace

// With this capacity, giving a buffer back never allocates.
BufferPool::BufferPool() { idle_.reserve(idle_buffer_bytes_max / pooled_bytes_min); }

BufferPool::~BufferPool() {
  for (const Mapping mapping : idle_) munmap(mapping.data(), mapping.size());
}

std::shared_ptr<std::byte[]> BufferPool::take(std::size_t bytes) {
  if (bytes < pooled_bytes_min || bytes > pooled_bytes_max) return heap_buffer(bytes);
  const Mapping mapping = fitted_mapping(take_closest(bytes), bytes);
  return {mapping.data(), [this, mapping](std::byte*) { give_back(mapping); }};
}

std::size_t BufferPool::idle_bytes() const {
  const std::lock_guard lock(mutex_);
  return idle_bytes_;
}

BufferPool::Mapping BufferPool::take_closest(std::size_t bytes) {
  const std::size_t best = bytes + bytes / 16;
  const auto distance = [best](Mapping one) {
    return std::max(one.size(), best) - std::min(one.size(), best);
  };
  const std::lock_guard lock(mutex_);
  const auto closest = std::ranges::min_element(idle_, {}, distance);
  if (closest == idle_.end()) return {};
  const Mapping mapping = *closest;
  idle_.erase(closest);
  idle_bytes_ -= mapping.size();
  return mapping;
}

void BufferPool::give_back(Mapping mapping) {
  std::unique_lock lock(mutex_);
  if (idle_bytes_ + mapping.size() <= idle_buffer_bytes_max) {
    idle_.push_back(mapping);
    idle_bytes_ += mapping.size();
    return;
  }
  lock.unlock();
  munmap(mapping.data(), mapping.size());
}

void pool_transfer_buffers() {
  if (transfer_buffer_pool == nullptr) transfer_buffer_pool = new BufferPool();
}

std::shared_ptr<std::byte[]> new_transfer_buffer(std::size_t bytes) {
  return transfer_buffer_pool == nullptr ? heap_buffer(bytes) : transfer_buffer_pool->take(bytes);
}

}  // namespace bellwether
