// protocol/lock_barrier.hpp: the key that keeps etcd's clients waiting while Bellwether's own lock is held
// (docs/internals/store.md, LO6).
#pragma once

#include <cstdint>

namespace bellwether {

// The key NAME/ is a barrier while a session holds it and it has these flags, which spell "fence".
constexpr std::uint64_t lock_barrier_flags = 0x66656e6365;

}  // namespace bellwether
