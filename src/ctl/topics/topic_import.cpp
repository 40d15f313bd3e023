// bellwetherctl import --topic: appends what `export --topic` or `tail --json` has printed (docs/topics.md). An append
// cannot be undone, so the whole input is validated before the first message is sent.
#include <array>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <string>

#include "base/wall_clock.hpp"
#include "ctl/commands.hpp"
#include "ctl/confirmation.hpp"
#include "ctl/http_calls.hpp"
#include "ctl/progress_line.hpp"
#include "ctl/topics/timer_commands.hpp"
#include "ctl/topics/topic_file.hpp"
#include "ctl/topics/topic_writer.hpp"
#include "records/key_hash.hpp"
#include "storage/files/scratch_directory.hpp"

namespace bellwether::ctl {
namespace {

// Returns the path of a file with the input. A pipe cannot be read twice, so it is copied.
Result<std::filesystem::path> rereadable_input(const std::string& path, storage::ScratchDirectory& scratch) {
  const auto failed = [](const std::string& what) {
    return failure(std::errc::io_error, what + ": " + std::generic_category().message(errno));
  };
  if (!path.empty() && std::freopen(path.c_str(), "rb", stdin) == nullptr) return failed("it cannot be read");
  if (std::filesystem::is_regular_file(path)) return path;
  const auto directory = scratch.create("bellwetherctl");
  if (!directory) return std::unexpected(directory.error());
  const std::filesystem::path copy = *directory / "input";
  std::ofstream out(copy, std::ios::binary);
  std::array<char, 64 * limits::kib> chunk{};
  while (out && std::feof(stdin) == 0) {
    out.write(chunk.data(), static_cast<std::streamsize>(std::fread(chunk.data(), 1, chunk.size(), stdin)));
    if (std::ferror(stdin) != 0) return failed("it cannot be read");
  }
  if (!out.flush()) return failed("the input cannot be copied to " + copy.string());
  return copy;
}

Result<TopicFile> validate_topic_file(const std::filesystem::path& path) {
  constexpr std::uint64_t lines_between_updates = 1024;
  ProgressLine progress("checking");
  const auto bytes = static_cast<double>(std::filesystem::file_size(path));
  std::ifstream in(path, std::ios::binary);
  std::uint64_t count = 0;
  return read_topic_file(in, 0, [&](auto, const records::Message& message) {
    if (++count % lines_between_updates == 0 && in.good())
      progress.show(static_cast<double>(in.tellg()) / bytes);
    return TopicWriter::check_size(message);
  });
}

// Creates the topic if it is missing. An existing topic keeps its settings, so the file's configs are dropped.
Result<TopicFacts> topic_for_import(const Options& options, TopicFile& file) {
  const std::string name = log_name_in(options);
  if (auto checked = check_takes_no_timers(options, name); !checked) return std::unexpected(checked.error());
  auto topic = ask_about_topic(options, name);
  if (topic) file.configs.clear();
  if (!topic && topic.error().code == no_such_topic)
    topic = create_topic_for_copy(options, name, file.settings);
  if (!topic) return topic;
  if (topic->partitions < file.partitions_used) {
    return failure(std::errc::invalid_argument,
                   "the topic " + name + " has no partition " + std::to_string(file.partitions_used - 1) +
                       "; add it with bellwetherctl topic " + name + " --partitions " +
                       std::to_string(std::max(file.partitions, file.partitions_used)));
  }
  if (file.partitions != 0 && file.partitions != topic->partitions)
    warn("the exported topic had " + std::to_string(file.partitions) + " partitions, and " + name + " has " +
         std::to_string(topic->partitions) +
         ", so producers may send a key to another partition than before");
  return topic;
}

Result<std::uint64_t> append_topic_file(const Options& options, const std::filesystem::path& path,
                                        std::uint32_t partitions, std::uint64_t messages) {
  ProgressLine progress("importing");
  TopicWriter writer(options, log_name_in(options), partitions);
  std::ifstream in(path, std::ios::binary);
  const auto append = [&](std::optional<std::uint32_t> partition, const records::Message& message) {
    progress.show_messages(writer.stored(), messages);
    if (!partition && message.key) partition = records::hash_of_key(*message.key) % partitions;
    return writer.add(partition.value_or(0), message);
  };
  return read_topic_file(in, static_cast<std::int64_t>(wall_clock_ms()), append)
      .and_then([&](const TopicFile&) { return writer.flush(); })
      .transform([&] { return writer.stored(); });
}

}  // namespace

int run_topic_import(const Options& options) {
  storage::ScratchDirectory scratch;
  const auto path = rereadable_input(options.file, scratch);
  auto file = path.and_then(validate_topic_file);
  if (!file)
    return not_done((options.file.empty() ? "" : options.file + ", ") + file.error().what +
                    ". Nothing was stored");
  // An export that has failed at once leaves an empty pipe.
  if (file->messages == 0 && file->partitions == 0) return not_done("the input is empty. Nothing was stored");
  if (file->is_incomplete) {
    const std::string doubt = "the input is incomplete: it ends after " + count_of_messages(file->messages) +
                              ", before the last line of its export";
    // A pipeline has the exit status of its last command, so the import has to fail if the export did.
    if (!options.yes && !asks_first(options))
      return not_done(doubt + "; --yes imports it anyway. Nothing was stored");
    warn(doubt);
    if (!is_meant(options, "Import it anyway?")) return 1;
  }
  const auto topic = topic_for_import(options, *file);
  if (!topic) return not_done(topic.error().what + ". Nothing was stored");
  const std::string name = log_name_in(options);
  if (topic->messages > 0 && !options.yes) {
    const std::string doubt = "topic " + name + " already has " + count_of_messages(topic->messages);
    if (!asks_first(options)) return not_done("the " + doubt + "; --yes appends to them. Nothing was stored");
    if (!is_meant(options, "The " + doubt + ". Append to them?")) return 1;
  }
  const auto stored = append_topic_file(options, *path, topic->partitions, file->messages);
  set_configs_of_copy(options, name, file->configs);
  if (!stored) return not_done(stored.error().what + "; another import would store them again");
  if (options.json) return print("{\"stored\":" + std::to_string(*stored) + "}\n");
  return print("imported " + count_of_messages(*stored) + " into " + name + "\n");
}

}  // namespace bellwether::ctl
