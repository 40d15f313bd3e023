#include "api/http/topics/library_commit.hpp"

#include <nlohmann/json.hpp>
#include <utility>

#include "api/http/topics/group_routes.hpp"

namespace bellwether::http {
namespace {

std::expected<OffsetReset, Refusal> read_library_commit(std::string_view body, std::uint64_t now_ms) {
  constexpr std::string_view hint = "use PUT /v1/groups/GROUP/TOPIC, or upgrade bellwetherctl";
  const auto object = parse_object(body, library_commit_fields, hint);
  if (!object) return not_understood(object.error().why.message, hint);
  nlohmann::json renamed = nlohmann::json::object();
  for (const auto& [name, value] : object->get_ref<const nlohmann::json::object_t&>()) {
    if (value.is_string()) return not_understood("this call takes only numbers", hint);
    renamed[name == "next" ? "offset" : name == "part" ? "partition" : "topic_id"] = value;
  }
  return read_offset_reset(renamed.dump(), now_ms);
}

}  // namespace

asio::awaitable<Response> commit_for_library(Request request, Manner& /*manner*/, Exchange& exchange) {
  return move_group(std::move(request), exchange, read_library_commit);
}

}  // namespace bellwether::http
