// base/expected.hpp: tl::expected, declared so that the compiler warns of a dropped result.
#pragma once

// Debian 12's version of the library lacks the attribute. GCC accepts it only before the definition, so every
// file includes the library through this header.
namespace tl {
template <class T, class E>
class [[nodiscard]] expected;
}  // namespace tl

#include <tl/expected.hpp>  // IWYU pragma: export
