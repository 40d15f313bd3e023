// api/consul/call_names.hpp: the names under which the node counts the time of Consul's calls (docs/internals/calm.md, CA20).
// Threads: the I/O thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "api/http/request.hpp"
#include "base/step_name.hpp"

namespace bellwether::consul {

class CallNames {
 public:
  CallNames();

  // Begins the step of this call. The time of a call that does not exist counts for the step that is under way.
  void begin(http::Method method, const http::Target& target) const;
  // Returns the path of this call with a star for the key, name or id in it, or an empty text if the call does not exist.
  std::string route_of(http::Method method, const http::Target& target) const;

 private:
  struct Call {
    std::string_view method;
    // A key, a name or an id follows a path that ends with a slash.
    std::string_view path;
    std::string_view parameter;
    StepName name;
  };

  const Call* find(http::Method method, const http::Target& target) const;

  std::vector<Call> calls_;
};

}  // namespace bellwether::consul
