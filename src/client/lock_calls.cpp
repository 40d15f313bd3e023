#include "client/lock_calls.hpp"

#include <nlohmann/json.hpp>

#include "client/http_client.hpp"

namespace bellwether::client {

std::unexpected<Error> refusal_of_lock(const HttpAnswer& answer) {
  const bool passes = verdict_on(answer) != HttpVerdict::served;
  return failure(passes ? std::errc::resource_unavailable_try_again : std::errc::permission_denied,
                 reason_of(answer));
}

std::unexpected<Error> foreign_response() {
  return failure(std::errc::permission_denied,
                 "the response is not a key-value entry. Is the address that of a Bellwether node?");
}

Result<LockEntry> lock_entry_in(const Result<HttpAnswer>& answer) {
  if (!answer) return std::unexpected(answer.error());
  if (answer->status == 404) return LockEntry();
  if (answer->status != 200) return refusal_of_lock(*answer);
  try {
    const nlohmann::json json = nlohmann::json::parse(answer->body).at(0);
    LockEntry entry;
    entry.created = json.at("CreateIndex");
    entry.modified = json.at("ModifyIndex");
    entry.flags = json.at("Flags");
    if (!json.at("Value").is_null()) entry.value = json.at("Value");
    entry.session = json.value("Session", "");
    return entry;
  } catch (const nlohmann::json::exception&) {
    return foreign_response();
  }
}

std::string text_in_answer(const std::string& body, const char* pointer) {
  try {
    return nlohmann::json::parse(body).at(nlohmann::json::json_pointer(pointer));
  } catch (const nlohmann::json::exception&) {
    return {};
  }
}

}  // namespace bellwether::client
