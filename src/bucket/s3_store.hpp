// bucket/s3_store.hpp: the client of an S3 server. It contacts only the host of its settings, and the source of a role (OS2).
#pragma once

#include <functional>
#include <memory>

#include "base/wall_clock.hpp"
#include "bucket/object_store.hpp"
#include "bucket/settings.hpp"

namespace bellwether::bucket {

// A request whose failure may pass is sent up to `attempts` times, after pauses of 1 s, 2 s, 4 s and so on.
// Requests are signed with the time of `now_ms`.
std::unique_ptr<ObjectStore> open_s3(const Settings& settings, int attempts,
                                     std::function<std::uint64_t()> now_ms = wall_clock_ms);

}  // namespace bellwether::bucket
