// producer/main.cpp: the program bellwether-producer.
#include <csignal>
#include <exception>
#include <memory>
#include <utility>

#include "producer/options.hpp"
#include "producer/producer.hpp"

int main(int argc, char** argv) try {
  using namespace bellwether::producer;
  ParsedOptions parsed = parse_options(argc, argv);
  if (parsed.exit_status) return *parsed.exit_status;
  std::signal(SIGPIPE, SIG_IGN);
  std::unique_ptr<files::FileSource> files;
  if (!parsed.options.files.empty()) {
    auto opened = files::FileSource::open(parsed.options);
    if (!opened) {
      Console(parsed.options.quiet).error(opened.error().what);
      return static_cast<int>(ExitStatus::not_all_acknowledged);
    }
    files = std::move(*opened);
  }
  return static_cast<int>(Producer(std::move(parsed.options), std::move(files)).run());
} catch (const std::exception& error) {
  bellwether::producer::Console(/*quiet=*/true).error(error.what());
  return 1;
}
