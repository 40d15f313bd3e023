// Requests to the schema registry, one for each line: METHOD TARGET BODY. Each gets one response, a refused one stores
// nothing, and what is registered can be read by its id.
#include <asio/io_context.hpp>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "../unit/service/fake_node.hpp"
#include "api/registry/front_end.hpp"
#include "base/assert.hpp"
#include "input.hpp"

namespace {

using namespace bellwether;

std::string_view take_until(std::string_view& text, char separator) {
  const std::string_view front = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), front.size() + 1));
  return front;
}

struct Member {
  asio::io_context io{1};
  service::FakeNode node;
  registry::FrontEnd front_end{node, io.get_executor(), {.store_bytes_max = 1 << 20}};

  http::Response ask(http::Method method, std::string_view target, std::string_view body) {
    http::Request request;
    request.method = method;
    request.target = target;
    request.message = Bytes::of(std::string(http::limits::message_prefix_bytes, '\0').append(body));
    std::optional<http::Response> response;
    const Subscription call = front_end.answer(request, io.get_executor(), [&](http::Response given) {
      BELLWETHER_ASSERT(!response);
      response = std::move(given);
    });
    io.restart();
    io.poll();
    BELLWETHER_ASSERT(response.has_value());
    return *response;
  }
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const std::map<std::string_view, http::Method> methods{
      {"POST", http::Method::post}, {"PUT", http::Method::put}, {"DELETE", http::Method::remove}};
  const std::string text = fuzz::Input(data, size).text(size);
  Member member;
  for (std::string_view rest = text; !rest.empty();) {
    std::string_view line = take_until(rest, '\n');
    const auto named = methods.find(take_until(line, ' '));
    const http::Method method = named == methods.end() ? http::Method::get : named->second;
    const std::string_view target = take_until(line, ' ');
    if (!member.front_end.has(target.substr(0, target.find('?')))) continue;
    const Revision before = member.node.keys.store.revision();
    const http::Response response = member.ask(method, target, line);
    const bool has_written = member.node.keys.store.revision() != before;
    if (response.status != 200) {
      BELLWETHER_ASSERT(!has_written && nlohmann::json::parse(response.body).contains("message"));
    } else if (method == http::Method::post && has_written) {
      const auto version = nlohmann::json::parse(response.body);
      const auto by_id = member.ask(http::Method::get, "/schemas/ids/" + version.at("id").dump(), {});
      BELLWETHER_ASSERT(by_id.status == 200);
    }
  }
  return 0;
}
