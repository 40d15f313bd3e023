// api/registry/call.hpp: what a request asks for, once its path and query have been read.
// Threads: a value, which workers may get a copy of.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "api/registry/guids.hpp"
#include "api/registry/records.hpp"
#include "api/registry/requests.hpp"
#include "base/bytes.hpp"
#include "service/rights.hpp"

namespace bellwether::registry {

struct Call {
  // These four have their defaults if the path lacks them.
  std::string subject = {};
  VersionNumber version = latest_version;
  SchemaId id = 0;
  Guid guid = {};
  Parameters parameters = {};
  Bytes body = {};
  service::GrantPtr grant = {};
  std::uint64_t store_bytes_max = 0;
};

}  // namespace bellwether::registry
