#include "schema/json/uri.hpp"

#include <algorithm>
#include <vector>

namespace bellwether::schema::json {
namespace {

// Each component includes its delimiter, so that an absent one is empty.
struct UriComponents {
  std::string_view scheme;
  std::string_view authority;
  std::string_view path;
  std::string_view query;
};

UriComponents components_of(std::string_view uri) {
  const auto take = [&](std::size_t size) {
    const std::string_view taken = uri.substr(0, size);
    uri.remove_prefix(taken.size());
    return taken;
  };
  UriComponents components;
  if (const std::size_t end = uri.find_first_of(":/?"); end != uri.npos && uri[end] == ':')
    components.scheme = take(end + 1);
  if (uri.starts_with("//")) components.authority = take(uri.find_first_of("/?", 2));
  components.path = take(uri.find('?'));
  components.query = uri;
  return components;
}

std::string without_dot_segments(std::string_view path) {
  std::string result = path.starts_with('/') ? "/" : "";
  // These are the offsets in the result of the segments that a `..` can remove.
  std::vector<std::size_t> starts;
  for (std::size_t at = result.size(); at < path.size();) {
    const std::size_t end = std::min(path.find('/', at), path.size());
    const std::string_view segment = path.substr(at, end - at);
    if (segment == ".." && !starts.empty()) {
      result.resize(starts.back());
      starts.pop_back();
    } else if (segment == "..") {
      if (!path.starts_with('/')) result += "../";
    } else if (segment != ".") {
      starts.push_back(result.size());
      result += path.substr(at, end + 1 - at);
    }
    at = end + 1;
  }
  return result;
}

}  // namespace

UriReference split_fragment(std::string_view uri) {
  const std::size_t mark = uri.find('#');
  if (mark == uri.npos) return {uri, {}};
  return {uri.substr(0, mark), uri.substr(mark + 1)};
}

std::string resolve_uri(std::string_view base, std::string_view reference) {
  const UriComponents outer = components_of(base);
  UriComponents target = components_of(reference);
  std::string path(target.path);
  if (target.scheme.empty() && target.authority.empty()) {
    target.authority = outer.authority;
    if (path.empty()) {
      path = outer.path;
      if (target.query.empty()) target.query = outer.query;
    } else if (!path.starts_with('/')) {
      const bool is_at_root = !outer.authority.empty() && outer.path.empty();
      path.insert(0, is_at_root ? std::string_view("/") : outer.path.substr(0, outer.path.rfind('/') + 1));
    }
  }
  std::string uri(target.scheme.empty() ? outer.scheme : target.scheme);
  return uri.append(target.authority).append(without_dot_segments(path)).append(target.query);
}

}  // namespace bellwether::schema::json
