#include "agent/file_services.hpp"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "node/report/log.hpp"

namespace bellwether::agent {

FileServices::FileServices(service::Service& service, LocalStore& store, Announcer& announcer)
    : store_(store), announcer_(announcer), registry_(service) {
  service::StoreService& watched = store;
  watch_ = watched.watch(catalog::range_of_all(), service::own_work, [this] { add_standing_checks(); });
}

void FileServices::load(const std::string& directory, Done done) {
  read(directory, TopLevelChecks::read, std::move(done));
}

// Earlier releases ignored top-level checks, and an upgrade must not keep an agent from starting. Such a
// check may conflict with one that a program has registered, which the files alone do not show.
void FileServices::load_at_start(const std::string& directory, Done done) {
  load(directory, [this, directory, done = std::move(done)](const Result<void>& loaded) {
    if (loaded || loaded.error().code != std::errc::invalid_argument || !has_top_level_checks_)
      return done(loaded);
    read(directory, TopLevelChecks::deferred,
         [this, why = loaded.error().what, done](const Result<void>& rest) {
           if (rest) {
             flaw_ =
                 "the host runs none of its own checks from files, and announces no service that lacks one "
                 "of its checks, because " +
                 why;
             node::log::error(flaw_);
           }
           done(rest);
         });
  });
}

void FileServices::read(const std::string& directory, TopLevelChecks top_level, Done done) {
  const auto work = [directory, top_level] {
    return directory.empty() ? Result<ServiceFiles>() : read_service_files(directory, top_level);
  };
  store_.workers().put_aside(work, [this, done = std::move(done)](Result<ServiceFiles> files) {
    if (!files) return done(failure(std::errc::invalid_argument, files.error().what));
    for (const std::string& warning : files->warnings) node::log::warn(warning);
    for (const std::string& flaw : files->flaws) node::log::warn(flaw);
    has_top_level_checks_ = files->has_top_level_checks;
    define(*std::move(files), done);
  });
}

void FileServices::define(ServiceFiles files, Done done) {
  const catalog::Registry::CheckIds former = store_.notes().from_files;
  const catalog::Registry::CheckIds present = files.check_ids();
  // An older agent that finds the state file after a crash knows only from this list what came from files.
  catalog::Registry::CheckIds both = former;
  for (const auto& [id, checks] : present) both[id].insert(both[id].end(), checks.begin(), checks.end());
  note_services(std::move(both));
  std::vector<catalog::Registry::Definition> standing = std::move(files.deferred_checks);
  std::ranges::copy_if(files.services, std::back_inserter(standing), [](const auto& definition) {
    return definition.service.name.empty() && !definition.service.id.empty();
  });
  auto finish = [this, former, present, standing = std::move(standing),
                 flaw = files.flaws.empty() ? std::string() : files.flaws.front(),
                 done = std::move(done)](const auto& defined) {
    is_defining_ = false;
    note_services(defined ? present : former);
    set_standing_checks(defined ? standing : standing_checks_);
    if (defined) {
      flaw_ = flaw;
      return done({});
    }
    done(failure(
        defined.error().code == ErrorCode::disk_full ? std::errc::io_error : std::errc::invalid_argument,
        "the services of --config-dir cannot be registered: " + defined.error().message));
  };
  is_defining_ = true;
  registry_.redefine(std::move(files.services), former, {.bytes = files.bytes}, std::move(finish));
}

void FileServices::note_services(catalog::Registry::CheckIds ids) {
  Notes notes = store_.notes();
  notes.from_files = std::move(ids);
  store_.set_notes(std::move(notes));
}

void FileServices::set_standing_checks(std::vector<catalog::Registry::Definition> checks) {
  standing_checks_ = std::move(checks);
  catalog::Registry::CheckIds required;
  for (auto& [service, of_service] : standing_checks_) {
    for (catalog::Registry::NewCheck& defined : of_service) {
      defined.check.source = catalog::Source::file;
      required[service.id].push_back(defined.check.id);
    }
  }
  announcer_.require_checks(std::move(required));
  add_standing_checks();
}

// The announcer withholds a service until it has these checks. One that cannot be added is tried again after
// the next change of the store.
void FileServices::add_standing_checks() {
  if (is_defining_ || is_adding_) return;
  const state::Store store = store_.snapshot();
  const auto in_flight = std::make_shared<std::size_t>(1);
  const auto finish = [this, in_flight, version = store_.version()] {
    if (--*in_flight > 0) return;
    is_adding_ = false;
    if (store_.version() != version) add_standing_checks();
  };
  is_adding_ = true;
  for (const auto& [service, checks] : standing_checks_) {
    if (!catalog::has_service(store, catalog::own_host_id, service.id)) continue;
    for (const catalog::Registry::NewCheck& defined : checks) {
      const std::vector<catalog::Place> places = catalog::places_of_check(store, defined.check.id);
      if (!places.empty() && places.front().id == service.id) continue;
      ++*in_flight;
      registry_.add_check(
          service.id, defined, {}, service::Actor(), [id = service.id, finish](const auto& added) {
            if (!added)
              node::log::warn(
                  "the service " + id +
                  " is not announced without its check from --config-dir: " + added.error().message);
            finish();
          });
    }
  }
  finish();
}

}  // namespace bellwether::agent
