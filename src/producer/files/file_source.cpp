#include "producer/files/file_source.hpp"

#include <sys/resource.h>

#include <algorithm>
#include <asio/post.hpp>
#include <filesystem>
#include <utility>

#include "settings/credentials.hpp"

namespace bellwether::producer::files {
namespace {

using std::chrono::steady_clock;

// Raises the limit of descriptors as far as possible, and returns how many of them logs may have. The rest is for the state,
// for connections, and for files that are open for a moment.
std::size_t allow_many_open_files() {
  constexpr rlim_t reserve = 64;
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return SIZE_MAX;
  const rlimit raised{limit.rlim_max, limit.rlim_max};
  if (::setrlimit(RLIMIT_NOFILE, &raised) == 0) limit = raised;
  return limit.rlim_cur - std::min(limit.rlim_cur, reserve);
}

std::string absolute(const std::string& pattern) {
  return std::filesystem::absolute(pattern).lexically_normal().string();
}

std::string name_of_log(const std::string& destination) {
  return destination.empty() ? "messages" : destination;
}

bool has_lines_to_ship(Shipper& shipper) {
  const auto has_more = [](const auto& log) {
    return std::ranges::any_of(log.second.files, [](const auto& file) { return file->has_more(); });
  };
  return shipper.has_unsent() || std::ranges::any_of(shipper.catalogue().logs(), has_more);
}

}  // namespace

Result<std::unique_ptr<FileSource>> FileSource::open(const Options& options) {
  ShipperOptions shipping;
  for (const std::string& pattern : options.files) shipping.files.patterns.push_back(absolute(pattern));
  shipping.files.from_end = options.from_end;
  shipping.files.reports_archives = !options.quiet;
  shipping.lines_max = options.count;
  shipping.has_name = settings::has_login();
  shipping.key = options.key.value_or("");
  shipping.host = options.machine.empty() ? settings::name_of_machine() : options.machine;
  if (options.with_origin) shipping.machine = shipping.host;
  std::string path = options.state;
  if (path.empty()) {
    Result<std::string> found = default_state_path(shipping.files.patterns.front(), options.log);
    if (!found) return std::unexpected(found.error());
    path = std::move(*found);
  }
  auto store = StateFile::open(path);
  if (!store) return std::unexpected(store.error());
  const Result<std::string> text = (*store)->load();
  if (!text) return std::unexpected(text.error());
  const bool is_first = text->empty();
  const std::string other = is_first && options.state.empty()
                                ? state_of_same_files(path, shipping.files.patterns, options.log)
                                : std::string();
  if (!other.empty()) {
    return failure(std::errc::file_exists,
                   "some of these files are shipped with the state " + other + " already; --state " + other +
                       " goes on with it, and --state with a new name ships them once more");
  }
  Result<State> state = is_first ? State() : parse_state(*text);
  if (!state) {
    return failure(std::errc::invalid_argument,
                   "the state file " + path + " cannot be used: " + state.error().what +
                       ". If it is removed, the files are shipped from their beginning once more");
  }
  if (is_first) state->destination = options.log;
  if (state->destination != options.log) {
    return failure(std::errc::invalid_argument,
                   "the state file " + path + " says what was shipped to the topic " +
                       name_of_log(state->destination) + ": --topic " + name_of_log(state->destination) +
                       " goes on with it, and --state with a new name ships the files to the topic " +
                       name_of_log(options.log) + " from their beginning");
  }
  return std::unique_ptr<FileSource>(
      new FileSource(std::move(shipping), options.until_end, std::move(*store), std::move(*state)));
}

FileSource::~FileSource() {
  {
    const std::lock_guard lock(mutex_);
    is_over_ = true;
  }
  woken_.notify_one();
  if (thread_.joinable()) thread_.join();
}

// ---- on the thread of the io_context

void FileSource::attach(asio::io_context& io, client::Appender& appender, Catalogue::Say say) {
  io_ = &io;
  appender_ = &appender;
  say_ = std::move(say);
}

void FileSource::debug_to(Catalogue::Say debug) {
  options_.files.debug = [this, debug = std::move(debug)](const std::string& text) {
    post([debug, text] { debug(text); });
  };
}

std::optional<client::FormerProducer> FileSource::former() const {
  if (state_.producer == no_producer) return std::nullopt;
  client::FormerProducer former;
  former.producer = state_.producer;
  former.cluster = state_.cluster;
  for (const GroupRecord& group : state_.groups) former.messages_in_doubt += group.lines;
  return former;
}

std::string FileSource::describe_start() const {
  if (state_.patterns.empty()) return "the state is kept in " + state_path();
  std::string text = "going on with the state in " + state_path();
  constexpr std::size_t files_named_max = 10;
  std::size_t named = 0;
  for (const FileRecord& file : state_.files) {
    if (file.path != file.log) continue;
    if (++named > files_named_max) return text + "\n  and others";
    text += "\n  " + file.log + " from byte " + std::to_string(file.content.place);
  }
  return text;
}

std::string FileSource::describe_doubt() const {
  const Result<std::string> saved = store_->load();
  const Result<State> state = saved ? parse_state(*saved) : std::unexpected(saved.error());
  std::string text;
  if (!state) return text;
  for (const FileRecord& file : state->files) {
    std::uint64_t from = UINT64_MAX;
    std::uint64_t to = 0;
    for (const GroupRecord& group : state->groups) {
      if (group.file != file.key) continue;
      from = std::min(from, group.from);
      to = std::max(to, group.to);
    }
    if (to > 0)
      text += "\n  " + file.path + " from byte " + std::to_string(from) + " to " + std::to_string(to);
  }
  return text;
}

void FileSource::start() {
  options_.files.open_files_max = allow_many_open_files();
  thread_ = std::thread([this] { run(); });
}

void FileSource::stop() {
  tell([](Shipper& shipper) { shipper.stop_reading(); });
}

void FileSource::drain() {
  tell([](Shipper& shipper) { shipper.drain(steady_clock::now()); });
}

void FileSource::on_registered(const client::Registration& registration) {
  tell([this, registration](Shipper& shipper) {
    awaits_registration_ = false;
    shipper.on_registered(registration);
  });
}

void FileSource::on_acknowledged(const client::Acknowledgement& acknowledgement) {
  tell([acknowledgement](Shipper& shipper) {
    shipper.on_acknowledged(acknowledgement.offset ? std::optional(acknowledgement.part) : std::nullopt);
  });
}

void FileSource::tell(Task task) {
  {
    const std::lock_guard lock(mutex_);
    tasks_.push_back(std::move(task));
  }
  woken_.notify_one();
}

// ---- on its own thread

void FileSource::run() {
  Shipper shipper(files_, *store_, *this, options_, state_,
                  [this](const std::string& text) { post([this, text] { say_(text); }); });
  std::unique_lock lock(mutex_);
  while (!is_over_) {
    run_tasks(lock, shipper);
    lock.unlock();
    turn(shipper);
    lock.lock();
    woken_.wait_until(lock, next_look_, [this] { return is_over_ || !tasks_.empty(); });
  }
  run_tasks(lock, shipper);
  lock.unlock();
  shipper.stop_reading();
  (void)shipper.work(steady_clock::now());
  shipper.close();
}

void FileSource::run_tasks(std::unique_lock<std::mutex>& lock, Shipper& shipper) {
  const std::vector<Task> tasks = std::exchange(tasks_, {});
  lock.unlock();
  for (const Task& task : tasks) task(shipper);
  lock.lock();
}

void FileSource::turn(Shipper& shipper) {
  const TimePoint now = steady_clock::now();
  const bool is_due = now >= next_look_;
  if (is_due) shipper.look(now);
  const auto looked_for = steady_clock::now() - now;
  const Result<bool> has_read = shipper.work(now);
  has_lines_awaiting_registration_ = awaits_registration_ && has_lines_to_ship(shipper);
  if (!has_read) return fail(has_read.error().what);
  if (is_due) next_look_ = now + looked_for + pace_.pause_after(looked_for, *has_read);
  const bool is_complete = until_end_ && is_due && !*has_read && shipper.has_shipped_all();
  if (is_complete && !shipper.catalogue().is_all_read()) return fail("not everything could be shipped");
  if ((shipper.is_at_end() && !shipper.has_unsent()) || is_complete) finish();
}

void FileSource::finish() {
  if (std::exchange(is_finished_, true)) return;
  post([this] { appender_->finish(); });
}

void FileSource::fail(const std::string& problem) {
  if (std::exchange(is_finished_, true)) return;
  post([this, problem] {
    problem_ = problem;
    appender_->finish();
  });
}

void FileSource::post(std::function<void()> work) { asio::post(*io_, lifetime_.guard(std::move(work))); }

void FileSource::send(client::PendingGroup group) {
  post([this, group = std::move(group)] { appender_->append_group(group); });
}

void FileSource::go_on(ProducerId producer) {
  post([this, producer] { appender_->go_on(producer); });
}

void FileSource::register_anew() {
  awaits_registration_ = true;
  post([this] { appender_->register_anew(); });
}

}  // namespace bellwether::producer::files
