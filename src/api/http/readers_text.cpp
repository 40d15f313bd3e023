#include "api/http/readers_text.hpp"

#include <cstdint>
#include <map>

#include "protocol/json_writer.hpp"

namespace bellwether::http {

class ReadersText::Writer {
 public:
  explicit Writer(const ReadersText& text) : text_(text), words_(*text.words_), lags_(text.view_) {}

  // Returns false, and writes nothing, if the reader is not shown.
  bool add(const state::Reader& reader, bool with_places) {
    const auto& logs = text_.view_.logs();
    auto behind_by_log = lags_.of(reader);
    std::erase_if(behind_by_log, [&logs](const auto& behind) { return !logs[behind.first].may_be_named; });
    if (behind_by_log.empty() && !text_.sees_all_) return false;
    std::uint64_t behind_in_all = 0;
    for (const auto& [log, behind] : behind_by_log) behind_in_all += behind;
    out.open_object().text("name", reader.name()).number("members", reader.members());
    out.number(words_.lag, behind_in_all).open_list(words_.topics);
    const auto lost_by_log = lags_.lost_by(reader);
    for (const auto& [log, behind] : behind_by_log) {
      out.open_object().word(words_.topic, logs[log].name).number(words_.lag, behind);
      if (lost_by_log.contains(log)) out.number("lost", lost_by_log.at(log));
      if (with_places) add_places(reader, logs[log]);
      out.close_object();
    }
    out.close_list().close_object();
    return true;
  }

  JsonWriter out;

 private:
  void add_places(const state::Reader& reader, const state::LogView::Log& log) {
    out.open_list(words_.offsets);
    const auto parts = text_.view_.parts_of(log);
    for (std::size_t number = 0; number < parts.size(); ++number) {
      const state::Place* place = reader.find(parts[number].id);
      if (place == nullptr) continue;
      out.open_object()
          .number(words_.partition, number)
          .number(words_.offset, place->next)
          .number("end", parts[number].next);
      out.number(words_.lag, parts[number].kept_from(place->next)).close_object();
    }
    out.close_list();
  }

  const ReadersText& text_;
  const Vocabulary& words_;
  const state::LogView::Lags lags_;
};

ReadersText::ReadersText(const state::Logs& logs, const service::LogService& parts,
                         const service::GrantPtr& grant, const Vocabulary& words)
    : view_(logs, {.may_name = [&grant](std::string_view log) { return service::may_use_log(grant, log); },
                   .first_kept =
                       [&parts](PartId part) {
                         return parts.span(part, service::own_work).value_or(service::PartSpan()).first;
                       }}),
      sees_all_(service::may_use_log(grant, {})),
      words_(&words) {}

std::string ReadersText::of_all(const state::Readers& readers) const {
  Writer writer(*this);
  writer.out.open_object().open_list(words_->groups);
  readers.visit([&writer](const state::Reader& reader) { writer.add(reader, false); });
  return writer.out.close_list().close_object().take_line();
}

std::optional<std::string> ReadersText::of_one(const state::Reader& reader) const {
  Writer writer(*this);
  if (!writer.add(reader, true)) return std::nullopt;
  return writer.out.take_line();
}

}  // namespace bellwether::http
