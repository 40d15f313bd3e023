// bellwetherctl export: prints keys as lines that a person can read, compare and edit (docs/interfaces.md, "Keys as text").
#include "ctl/commands.hpp"
#include "ctl/http_calls.hpp"

namespace bellwether::ctl {

int run_export(const Options& options) {
  const auto answer = ask_store(options, {.target = path_of_key(options.key) + "?recurse&lines"}, {404});
  if (!answer) return not_done(answer.error().what);
  if (answer->status == 404) return not_done("there is no key that begins with " + options.key);
  if (header_of(*answer, "Content-Type") != "application/x-ndjson")
    return not_done("this member has a release that does not know this call yet: ask another one");
  return print(for_reader(answer->body));
}

}  // namespace bellwether::ctl
