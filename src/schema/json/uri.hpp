// schema/json/uri.hpp: the operations on URIs that `$id` and `$ref` need. A URI is only a name here, and is
// never fetched.
// Source:  RFC 3986, section 5.2.
#pragma once

#include <string>
#include <string_view>

namespace bellwether::schema::json {

struct UriReference {
  std::string_view address;
  std::string_view fragment;
};

UriReference split_fragment(std::string_view uri);

// Neither argument has a fragment. The base may be relative, since an import's name often is.
std::string resolve_uri(std::string_view base, std::string_view reference);

}  // namespace bellwether::schema::json
