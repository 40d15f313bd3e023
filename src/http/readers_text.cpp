#include "http/readers_text.hpp"

#include <algorithm>
#include <map>
#include <unordered_map>

#include "protocol/json_writer.hpp"

namespace bellwether::http {

class ReadersText::Writer {
 public:
  explicit Writer(const ReadersText& text) : text_(text) {
    for (const Part& part : text.parts_) by_id_.emplace(part.id, &part);
  }

  // Returns false, and writes nothing, if the reader is not shown.
  bool add(const state::Reader& reader, bool with_places) {
    // In a part where the reader has no place it would begin with the oldest message, so all that is kept there counts.
    std::map<std::size_t, std::uint64_t> behind_by_log;
    reader.visit_places([&](const state::Place& place) {
      const auto found = by_id_.find(place.part);
      if (found == by_id_.end()) return;
      const Part& part = *found->second;
      const auto behind = behind_by_log.try_emplace(part.log, text_.logs_[part.log].kept).first;
      behind->second -= kept_before(place.next, part.span);
    });
    if (behind_by_log.empty() && !text_.sees_all_) return false;
    std::uint64_t behind_in_all = 0;
    for (const auto& [log, behind] : behind_by_log) behind_in_all += behind;
    out.open_object().text("name", reader.name()).number("members", reader.members());
    out.number("behind", behind_in_all).open_list("logs");
    for (const auto& [log, behind] : behind_by_log) {
      out.open_object().word("log", text_.logs_[log].name).number("behind", behind);
      if (with_places) add_places(reader, text_.logs_[log]);
      out.close_object();
    }
    out.close_list().close_object();
    return true;
  }

  JsonWriter out;

 private:
  static std::uint64_t kept_before(Offset next, const node::PartSpan& span) {
    return std::clamp(next, span.first, span.next) - span.first;
  }

  void add_places(const state::Reader& reader, const Log& log) {
    out.open_list("places");
    for (std::size_t number = 0; number < log.parts; ++number) {
      const auto& [id, of_log, span] = text_.parts_[log.first_part + number];
      const state::Place* place = reader.find(id);
      if (place == nullptr) continue;
      out.open_object().number("part", number).number("next", place->next).number("end", span.next);
      out.number("behind", span.next - span.first - kept_before(place->next, span)).close_object();
    }
    out.close_list();
  }

  const ReadersText& text_;
  std::unordered_map<PartId, const Part*> by_id_;
};

ReadersText::ReadersText(const state::Logs& logs, const node::PartService& parts, const node::GrantPtr& grant)
    : sees_all_(node::may_use_log(grant, {})) {
  parts_.reserve(logs.named_parts() + 1);
  for (const auto& [name, named] : logs.all()) {
    if (!node::may_use_log(grant, name)) continue;
    Log log{name, parts_.size(), named.parts.size()};
    for (const PartId part : named.parts) {
      const node::PartSpan span = parts.span(part, node::own_work).value_or(node::PartSpan{});
      parts_.push_back({part, logs_.size(), span});
      log.kept += span.next - span.first;
    }
    logs_.push_back(std::move(log));
  }
}

std::string ReadersText::of_all(const state::Readers& readers) const {
  Writer writer(*this);
  writer.out.open_object().open_list("readers");
  readers.visit([&writer](const state::Reader& reader) { writer.add(reader, false); });
  return writer.out.close_list().close_object().take_line();
}

std::optional<std::string> ReadersText::of_one(const state::Reader& reader) const {
  Writer writer(*this);
  if (!writer.add(reader, true)) return std::nullopt;
  return writer.out.take_line();
}

}  // namespace bellwether::http
