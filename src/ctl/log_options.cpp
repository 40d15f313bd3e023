#include "ctl/log_options.hpp"

#include <chrono>
#include <string_view>
#include <utility>

#include "ctl/common_flags.hpp"
#include "protocol/command.hpp"
#include "protocol/limits.hpp"
#include "protocol/log_change.hpp"
#include "settings/number.hpp"
#include "settings/place_in_log.hpp"
#include "settings/readers.hpp"

namespace bellwether::ctl {
namespace {

settings::Reader into_retention(std::optional<std::chrono::milliseconds>& to) {
  return {[&to](std::string_view text) -> Result<void> {
    constexpr std::chrono::days longest{36'600};
    if (text != "none")
      return settings::into_duration(to, std::nullopt, std::chrono::seconds(1), longest).take(text);
    to = std::chrono::milliseconds(0);
    return {};
  }};
}

settings::Reader into_new_place(std::optional<NewPlace>& to) {
  return {[&to](std::string_view text) -> Result<void> {
    using Kind = NewPlace::Kind;
    if (text == "start" || text == "end") {
      to = NewPlace{text == "start" ? Kind::start : Kind::end};
    } else if (const auto offset = settings::read_whole_number(text)) {
      to = NewPlace{Kind::offset, *offset};
    } else if (const auto since = settings::read_since(text, std::chrono::system_clock::now())) {
      to = NewPlace{Kind::time, since->value};
    } else {
      return failure(std::errc::invalid_argument,
                     "write an offset, start, end, or a time: " + since.error().what);
    }
    return {};
  }};
}

}  // namespace

settings::Flag log_flag(Options& options, std::string help) {
  return {.names = "--log",
          .value = "NAME",
          .usual = std::string(messages_log_name),
          .help = std::move(help),
          .reader = settings::into_log(options.log.name)};
}

settings::Flag part_flag(Options& options, std::string help) {
  return {.names = "--part",
          .value = "N",
          .help = std::move(help),
          .reader = settings::into_whole_number(options.log.part, 0, limits::log_parts_max - 1)};
}

settings::Reader into_reader(Options& options) {
  return {[&options](std::string_view text) -> Result<void> {
    if (!command::is_reader_name(text)) {
      return failure(
          std::errc::invalid_argument,
          "the name of a reader has 1 to " + std::to_string(command::reader_name_bytes_max) + " bytes");
    }
    options.log.reader = text;
    return {};
  }};
}

settings::Command define_log(Options& options) {
  auto log = talking(Command::log, "show the parts of a log; or make, change or remove it", options);
  log.flags.push_back({.names = "NAME",
                       .help = "the name of the log: letters, digits, dots, underscores and hyphens",
                       .reader = settings::into_log(options.log.name),
                       .is_required = true});
  log.flags.push_back({.names = "--parts",
                       .value = "N",
                       .help = "make the log with so many parts, or give it more; it never gets fewer",
                       .reader = settings::into_whole_number(options.log.parts, 1, limits::log_parts_max)});
  log.flags.push_back({.names = "--retain",
                       .value = "DURATION",
                       .help = "give up messages that are older, as in 7d; none: keep what the nodes keep",
                       .reader = into_retention(options.log.retain)});
  log.flags.push_back({.names = "--remove",
                       .help = "remove the log with its messages and all readers' places in it",
                       .reader = settings::into_switch(options.log.removes),
                       .excludes = {"--parts", "--retain"}});
  log.flags.push_back(yes_flag(options, "do not ask"));
  log.footer =
      "Without --parts, --retain and --remove nothing is changed.\n"
      "  bellwetherctl log orders --parts 4 --retain 7d";
  return log;
}

settings::Command define_reader(Options& options) {
  auto reader = talking(Command::reader, "show the places of a reader; or move or remove it", options);
  reader.flags.push_back({.names = "NAME",
                          .help = "the reader, or Kafka's consumer group",
                          .reader = into_reader(options),
                          .is_required = true});
  reader.flags.push_back({.names = "--to",
                          .value = "PLACE",
                          .help = "what it reads next, also if that lies back: an offset, start, end, or a "
                                  "time as 2h or 2026-12-18T10:00Z",
                          .reader = into_new_place(options.log.to),
                          .needs = "--log"});
  reader.flags.push_back(log_flag(options, "with --to: the log in which it is moved"));
  reader.flags.back().usual.clear();
  reader.flags.back().needs = "--to";
  reader.flags.push_back(part_flag(options, "with --to: move it in this part alone"));
  reader.flags.back().needs = "--to";
  reader.flags.push_back({.names = "--remove",
                          .help = "forget the reader with its places in all logs",
                          .reader = settings::into_switch(options.log.removes),
                          .excludes = {"--to"}});
  reader.flags.push_back(yes_flag(options, "do not ask"));
  reader.footer =
      "A group of Kafka's clients can be moved or removed only while it has no members.\n"
      "  bellwetherctl reader billing --log orders --to 2h";
  return reader;
}

std::string log_name_in(const Options& options) {
  return options.log.name.empty() ? std::string(messages_log_name) : options.log.name;
}

}  // namespace bellwether::ctl
