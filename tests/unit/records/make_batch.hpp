#pragma once

#include <span>
#include <utility>

#include "records/builder.hpp"

namespace bellwether::records {

// Returns a record batch of `messages`, which must not be empty.
inline Bytes make_batch(std::span<const Message> messages) {
  BatchBuilder builder;
  for (const Message& message : messages) builder.add(message);
  return std::move(builder).finish();
}

}  // namespace bellwether::records
