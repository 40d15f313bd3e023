#include "ctl/queues/job_process.hpp"

#include <spawn.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <sstream>
#include <string_view>
#include <system_error>

#include "base/printable.hpp"
#include "ctl/commands.hpp"
#include "json_input/json_fields.hpp"

namespace bellwether::ctl {
namespace {

std::unexpected<Error> cannot_run(const std::string& name, int error) {
  const std::error_code code(error, std::generic_category());
  return failure(code, printable(name) + " cannot be run: " + code.message());
}

std::vector<char*> pointers_to(std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  pointers.reserve(texts.size() + 1);
  for (std::string& text : texts) pointers.push_back(text.data());
  pointers.push_back(nullptr);
  return pointers;
}

std::vector<std::string> environment_of(const WorkerJob& job, const std::string& topic) {
  const std::string prefix = "BELLWETHER_JOB_";
  std::vector<std::string> variables = {
      prefix + "TOPIC=" + topic, prefix + "PARTITION=" + std::to_string(job.partition),
      prefix + "OFFSET=" + std::to_string(job.offset), prefix + "ATTEMPT=" + std::to_string(job.attempt)};
  std::vector<std::string> own = variables;
  // A failed exec would stop the worker, so a value that an environment cannot hold is left out.
  const auto add = [&](const std::string& name, const std::optional<std::string>& value) {
    constexpr std::size_t value_bytes_max = std::size_t{32} * 1024;
    own.push_back(name + "=");
    if (!value) return;
    if (value->size() > value_bytes_max || value->find('\0') != std::string::npos)
      return warn(name + " is not set for " + name_of_job(job) +
                  ", because it has a NUL byte or more than 32 KiB");
    variables.push_back(name + "=" + *value);
  };
  add(prefix + "KEY", job.key);
  add(prefix + "HEADERS", job.headers);
  for (char** variable = environ; *variable != nullptr; ++variable) {
    const std::string_view text = *variable;
    const std::string_view name = text.substr(0, text.find('=') + 1);
    const auto replaces = [name](const std::string& ours) { return !name.empty() && ours.starts_with(name); };
    if (std::ranges::none_of(own, replaces)) variables.emplace_back(text);
  }
  return variables;
}

// Returns a file in memory, or -1. Unlike a pipe, it needs no writer while the command runs.
int input_of(std::string_view value) {
  const int input = ::memfd_create("job", MFD_CLOEXEC);
  for (std::size_t at = 0; input >= 0 && at < value.size();) {
    const ssize_t written = ::pwrite(input, value.data() + at, value.size() - at, static_cast<off_t>(at));
    if (written < 0) {
      const int error = errno;
      ::close(input);
      errno = error;
      return -1;
    }
    at += static_cast<std::size_t>(written);
  }
  return input;
}

// Returns 0 or an error number.
int spawn_with_input(pid_t& process, const std::string& path, std::vector<std::string>& arguments,
                     std::vector<std::string>& environment, int input) {
  posix_spawn_file_actions_t actions{};
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO);
  // A process that inherited the connection of a waiting `take` would keep it open after the worker's death.
  posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
  posix_spawnattr_t attributes{};
  posix_spawnattr_init(&attributes);
  sigset_t ignored{};
  sigemptyset(&ignored);
  sigaddset(&ignored, SIGPIPE);
  posix_spawnattr_setsigdefault(&attributes, &ignored);
  // In a process group of its own, the job outlives the Ctrl-C that stops the worker.
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETPGROUP);
  const int error = ::posix_spawn(&process, path.c_str(), &actions, &attributes,
                                  pointers_to(arguments).data(), pointers_to(environment).data());
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&actions);
  return error;
}

}  // namespace

std::optional<std::vector<WorkerJob>> jobs_in(const std::string& lines) try {
  std::vector<WorkerJob> jobs;
  std::istringstream text(lines);
  for (std::string line; std::getline(text, line);) {
    const auto job = json_input::InputJson::parse(line);
    auto value = json_input::bytes_in(job, "message", "base64");
    auto key = json_input::bytes_in(job, "key", "key_base64");
    if (!value || !key) return std::nullopt;
    jobs.push_back({job.at("partition"), job.at("offset"), job.at("attempt"), job.at("lock_ms"),
                    job.at("receipt"), std::move(*value).value_or(""), job.value("time", ""),
                    *std::move(key)});
    if (job.contains("headers")) jobs.back().headers = job.at("headers").dump();
    jobs.back().topic = job.value("topic", "");
  }
  return jobs;
} catch (const nlohmann::json::exception&) {
  return std::nullopt;
}

std::string name_of_job(const WorkerJob& job) {
  return "the job at offset " + std::to_string(job.offset) + " of partition " +
         std::to_string(job.partition) + (job.topic.empty() ? "" : " of " + job.topic);
}

Result<std::string> find_program(const std::string& name) {
  std::vector<std::string> candidates;
  if (name.find('/') != std::string::npos) {
    candidates.push_back(name);
  } else if (!name.empty()) {
    const char* path = secure_getenv("PATH");
    std::istringstream folders(path != nullptr ? path : "/usr/local/bin:/usr/bin:/bin");
    for (std::string folder; std::getline(folders, folder, ':');)
      candidates.push_back((folder.empty() ? "." : folder) + "/" + name);
  }
  int error = ENOENT;
  for (const std::string& candidate : candidates) {
    std::error_code unseen;
    const auto status = std::filesystem::status(candidate, unseen);
    if (is_regular_file(status) && ::access(candidate.c_str(), X_OK) == 0) return candidate;
    if (exists(status)) error = EACCES;
  }
  return cannot_run(name, error);
}

Result<pid_t> start_job_process(const std::string& path, std::vector<std::string> arguments,
                                const WorkerJob& job, const std::string& topic) {
  const int input = input_of(job.value);
  if (input < 0) return cannot_run(path, errno);
  std::vector<std::string> environment = environment_of(job, topic);
  pid_t process = 0;
  int error = spawn_with_input(process, path, arguments, environment, input);
  // As in a shell, a file without "#!" is a shell script.
  if (error == ENOEXEC) {
    arguments.front() = path;
    arguments.insert(arguments.begin(), "sh");
    error = spawn_with_input(process, "/bin/sh", arguments, environment, input);
  }
  ::close(input);
  if (error != 0) return cannot_run(path, error);
  return process;
}

}  // namespace bellwether::ctl
