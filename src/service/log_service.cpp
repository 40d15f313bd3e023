#include "service/log_service.hpp"

#include <span>
#include <utility>

#include "access/fingerprint.hpp"
#include "base/little_endian.hpp"
#include "settings/suggestion.hpp"

namespace bellwether::service {
namespace {

// To compare two names takes the product of their lengths, so a suggestion looks at no more pairs of letters than this (CA1).
constexpr std::size_t letters_compared_max = 400'000;

// Nobody can use up the numbers of another name's producer, not even with an id that was made to collide (P9).
std::uint64_t producer_of_name(std::uint64_t producer, const std::string& name) {
  const std::string text = name + '\0' + std::to_string(producer);
  const auto bytes =
      access::fingerprint_of({reinterpret_cast<const unsigned char*>(text.data()), text.size()});
  return load_little_endian<std::uint64_t>(reinterpret_cast<const std::byte*>(bytes.data())) | 1;
}

}  // namespace

void LogService::prepare(OnAnswered done) {
  if (is_prepared()) return done(Done{});
  change(ChangeLogRequest{}, std::move(done));
}

void LogService::change(ChangeLogRequest request, const GrantPtr& grant, OnAnswered done) {
  if (auto refusal = refuse_change(grant, request)) return done(*std::move(refusal));
  if (request.action != ChangeLogRequest::Action::prepare && !is_log_name(request.log)) {
    ErrorAnswer error;
    error.message = "that is no name of a log";
    error.hint = log_name_rule;
    return done(std::move(error));
  }
  change(std::move(request), std::move(done));
}

void LogService::append(RecordBatch batch, const GrantPtr& grant, OnAnswered done) {
  if (auto refusal = refuse(grant, OfLog{access::Right::append, batch.log})) return done(*std::move(refusal));
  if (grant && batch.number.producer != 0)
    batch.number.producer = producer_of_name(batch.number.producer, grant->name());
  append(std::move(batch), std::move(done));
}

ErrorAnswer LogService::no_such_log(std::string_view name, const GrantPtr& grant) const {
  name = name.substr(0, limits::log_name_bytes_max);
  std::vector<std::string> names;
  std::size_t letters = 0;
  for (const auto& [known, log] : logs().all()) {
    if (letters > letters_compared_max) break;
    if (!may_use_log(grant, known)) continue;
    names.push_back(known);
    letters += known.size() * name.size();
  }
  const std::string meant = settings::nearest(name, names);
  ErrorAnswer error;
  error.code = ErrorCode::no_log;
  error.message = "there is no log " + std::string(name);
  error.hint = meant.empty()
                   ? "a log is made by its first message; bellwetherctl logs shows those that are there"
                   : "did you mean " + meant + "?";
  return error;
}

}  // namespace bellwether::service
