// tests/host_names/names.cpp: stands in for the system's getaddrinfo, so that no test asks a name server. The names are those
// of the variable HOST_NAMES, for example
//     HOST_NAMES="one=127.0.0.1 nodes=127.0.0.2,127.0.0.3 gone=10s"
// where `nodes` leads to two addresses, and the name server of `gone` is dead: an error comes after 10 s. A name with nothing
// behind its `=` does not exist. Any other name is left to the system. Names that change while a program runs stand in a file
// instead, which the variable HOST_NAMES_FILE names.
// With `name=down`, the name server is down, and a later source of nsswitch.conf says that the name does not exist.
#include <dlfcn.h>
#include <netdb.h>
#include <resolv.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>
#include <optional>
#include <sstream>
#include <string>

namespace {

using GetAddrInfo = int (*)(const char*, const char*, const addrinfo*, addrinfo**);

std::string all_entries() {
  if (const char* const path = std::getenv("HOST_NAMES_FILE")) {
    std::string line;
    std::ifstream file(path);
    std::getline(file, line);
    return line;
  }
  const char* const all = std::getenv("HOST_NAMES");
  return all == nullptr ? "" : all;
}

std::optional<std::string> known(const std::string& name) {
  std::istringstream entries(all_entries());
  for (std::string entry; entries >> entry;) {
    if (entry.starts_with(name + "=")) return entry.substr(name.size() + 1);
  }
  return std::nullopt;
}

}  // namespace

extern "C" __attribute__((visibility("default"))) int res_search(const char* name, int, int, unsigned char*,
                                                                 int) noexcept {
  h_errno = known(name) == "down" ? TRY_AGAIN : HOST_NOT_FOUND;
  return -1;
}

extern "C" __attribute__((visibility("default"))) int getaddrinfo(const char* name, const char* service,
                                                                  const addrinfo* hints, addrinfo** result) {
  static const auto real = reinterpret_cast<GetAddrInfo>(dlsym(RTLD_NEXT, "getaddrinfo"));
  const auto where = name == nullptr ? std::nullopt : known(name);
  if (!where) return real(name, service, hints, result);
  if (where->empty() || where == "down") return EAI_NONAME;
  if (where->ends_with('s')) {
    ::sleep(static_cast<unsigned>(std::stoul(*where)));
    return EAI_AGAIN;
  }
  // The system allocates and frees each part of a list by itself, so that lists can be joined.
  addrinfo** end = result;
  std::istringstream addresses(*where);
  for (std::string address; std::getline(addresses, address, ',');) {
    if (const int error = real(address.c_str(), service, hints, end); error != 0) return error;
    while (*end != nullptr) end = &(*end)->ai_next;
  }
  return 0;
}
