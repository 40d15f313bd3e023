#include "base/random_name.hpp"

#include <random>

#include "base/hex.hpp"

namespace bellwether {

std::uint64_t random_number() {
  std::random_device device;
  return (std::uint64_t{device()} << 32) | device();
}

std::string random_name() { return hex_of(random_number(), 16) + hex_of(random_number(), 16); }

}  // namespace bellwether
