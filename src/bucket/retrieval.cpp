#include "bucket/retrieval.hpp"

#include <sys/stat.h>

#include "backup/restore_point.hpp"
#include "base/printable.hpp"
#include "base/size_text.hpp"
#include "protocol/plain_json.hpp"
#include "protocol/topic_name.hpp"

namespace bellwether::bucket {
namespace {

namespace fs = std::filesystem;

constexpr std::uint64_t rolled_back_after_ms = 600'000;

tl::unexpected<Error> not_retrieved(std::string why) {
  return failure(std::errc::invalid_argument, std::move(why));
}

// Returns the nearest directory of the path that exists, with its device.
std::pair<fs::path, dev_t> existing_part_of(const fs::path& wanted) {
  std::error_code ignored;
  fs::path path = fs::absolute(wanted, ignored);
  struct stat status {};
  while (::stat(path.c_str(), &status) != 0 && path.has_relative_path()) path = path.parent_path();
  return {path, status.st_dev};
}

Result<void> check_disk_space(const RetrievalRequest& request, std::uint64_t bytes) {
  std::map<dev_t, std::uint64_t> needed;
  for (const fs::path& wanted : {request.scratch, request.destination}) {
    if (wanted.empty()) continue;
    const auto [path, device] = existing_part_of(wanted);
    needed[device] += bytes;
    std::error_code ignored;
    const std::uint64_t available = fs::space(path, ignored).available;
    if (available >= needed[device]) continue;
    return not_retrieved("the backup needs " + size_in_words(needed[device]) + " on the disk of " +
                         path.string() + ", which has " + size_in_words(available) +
                         ": free some space, or set TMPDIR to another disk for the download");
  }
  return {};
}

std::string line_of_point(const std::string& url, const ListedObject* point) {
  const std::string figures = point == nullptr
                                  ? "no restore point"
                                  : rfc3339(point->name.time_ms) + "  " + size_in_words(point->chain.bytes);
  return "\n  " + figures + "  " + printable(url);
}

// The newest folder may belong to an empty cluster that somebody has started by mistake (OS10).
Result<std::string> choose_folder(const std::map<std::string, ObjectsByMark>& folders,
                                  const Settings& settings, const std::string& prefix) {
  const std::string url = settings.url + prefix;
  if (folders.empty())
    return not_retrieved(url + " has no backup: give the URL that the nodes have as --bucket");
  if (folders.contains(prefix)) return prefix;
  std::vector<std::string> direct;
  for (const auto& [path, objects] : folders) {
    if (path.find('/', prefix.size()) + 1 == path.size()) direct.push_back(path);
  }
  if (direct.size() == 1) return direct.front();
  std::string text = url + " has the backups of these clusters. Give the URL of one:";
  for (const auto& [path, objects] : folders)
    text += line_of_point(settings.url + path,
                          Listing(objects.begin()->second).best(&ListedObject::is_restorable));
  return not_retrieved(text);
}

class Retrieval {
 public:
  Retrieval(const RetrievalRequest& request, Folder folder, Listing listing)
      : request_(request), folder_(std::move(folder)), listing_(std::move(listing)) {}

  Result<Retrieved> of_named(const ObjectName& name) {
    const ListedObject* point = listing_.find(name.id);
    if (point == nullptr || !is_restore_point(*point)) return refused("the bucket has no such restore point");
    return fetch(*point, directory_).map([&](const backup::Reader& reader) {
      return finish(*point, reader);
    });
  }

  Result<Retrieved> of_best() {
    const Listing::Objects points = listing_.best_of_each_series(is_restore_point);
    if (points.empty())
      return not_retrieved("the backup has no restore point, because its first upload has not finished");
    if (const ListedObject* rival = rival_of(*points.front())) {
      return refused(
          "the most complete restore point is not the latest one, so the machines may have been rolled back",
          rival);
    }
    std::string reasons;
    for (const ListedObject* point : points) {
      auto reader = fetch(*point, directory_);
      if (!reader) return tl::unexpected(reader.error());
      const auto found = find_limit(*reader, point == points.front());
      if (found) return finish(*point, *reader);
      if (points.size() == 1 || found.error().code != std::errc::invalid_argument)
        return tl::unexpected(found.error());
      reasons += "\n  series " + std::to_string(point->name.series) + ": " + found.error().what;
    }
    return not_retrieved("no series of the backup has that:" + reasons);
  }

 private:
  // Returns a much later restore point outside the chain of the best one, or null (OS10).
  const ListedObject* rival_of(const ListedObject& best) const {
    const Listing::Objects chain = listing_.chain_of(best);
    const std::set<const ListedObject*> own(chain.begin(), chain.end());
    return listing_.best([&](const ListedObject& other) {
      return is_restore_point(other) && other.name.time_ms > best.name.time_ms + rolled_back_after_ms &&
             !own.contains(&other);
    });
  }

  tl::unexpected<Error> refused(std::string why, const ListedObject* also = nullptr) const {
    Listing::Objects points = listing_.best_of_each_series(&ListedObject::is_restorable);
    if (also != nullptr && also->is_whole && std::ranges::count(points, also) == 0) points.push_back(also);
    why += points.empty() ? ". No restore point is whole"
                          : ". To use one of these restore points, give its URL:";
    for (const ListedObject* point : points)
      why += line_of_point(request_.settings.url + folder_.key_of(point->name), point);
    return not_retrieved(std::move(why));
  }

  Result<backup::Reader> fetch(const ListedObject& point, const fs::path& directory) {
    if (!point.is_whole) {
      return refused("the restore point of " + rfc3339(point.name.time_ms) +
                     " needs an object that is missing, or in an archive storage class");
    }
    std::error_code ignored;
    fs::remove_all(directory, ignored);
    std::set<ObjectId> lost;
    auto reader = check_disk_space(request_, point.chain.bytes).and_then([&] {
      return download(request_.open_store, folder_, listing_.chain_of(point), directory, request_.progress,
                      lost);
    });
    if (lost.empty()) return reader;
    listing_.mark_lost(lost);
    return refused(reader.error().what);
  }

  // Fails unless the series has the wanted point. Only the best series may end before it (OS11).
  Result<void> find_limit(backup::Reader& reader, bool may_end_before) {
    const backup::LogLimit& limit = request_.limit;
    const std::uint64_t end_ms = reader.contents().complete_to_ms;
    bool reaches = limit.time_ms && *limit.time_ms <= end_ms;
    if (limit.offset || (!limit.log.empty() && !limit.time_ms)) {
      const auto seen = backup::find_last_seen(
          reader, limit.log.empty() ? std::string(messages_log_name) : limit.log, limit.partition);
      if (!seen) return tl::unexpected(seen.error());
      if (!limit.time_ms && !topic_) {
        topic_ = seen->id;
        may_end_before = true;
      }
      if (topic_.value_or(seen->id) != seen->id)
        return not_retrieved("it has only an earlier topic of that name");
      reaches = reaches || (limit.offset && *limit.offset <= seen->end);
    }
    if (!reaches && !may_end_before) return not_retrieved("it ends earlier, at " + rfc3339(end_ms));
    return backup::find_restore_point(reader, limit).map([](const backup::RestorePoint&) {});
  }

  Retrieved finish(const ListedObject& point, const backup::Reader& reader) {
    Retrieved retrieved{directory_, request_.settings.url + folder_.path()};
    const ListedObject* best = listing_.best(is_restore_point);
    if (best == &point || !request_.needs_revocations || !reader.contents().is_closed) return retrieved;
    const fs::path directory = request_.scratch / "newest";
    const auto newest = fetch(*best, directory).and_then([&](backup::Reader later) {
      return backup::check(later, request_.progress);
    });
    std::error_code ignored;
    fs::remove_all(directory, ignored);
    if (newest) {
      retrieved.revoked_later = newest->store().revoked();
    } else {
      retrieved.warning = "the newest restore point cannot be read, so names that were revoked after " +
                          rfc3339(point.name.time_ms) + " are valid again: revoke them once more";
    }
    return retrieved;
  }

  const RetrievalRequest& request_;
  const Folder folder_;
  Listing listing_;
  const fs::path directory_ = request_.scratch / "backup";
  // This is the latest topic that had the wanted name.
  std::optional<TopicId> topic_;
};

}  // namespace

Result<Retrieved> retrieve(const RetrievalRequest& request) {
  const Settings& settings = request.settings;
  const auto named = parse_key(settings.prefix.substr(0, settings.prefix.size() - 1));
  const std::string& prefix = named ? named->folder : settings.prefix;
  auto folders = list_folders(*request.open_store(), prefix);
  if (!folders) return tl::unexpected(folders.error());
  const auto path = choose_folder(*folders, settings, prefix);
  if (!path) return tl::unexpected(path.error());
  ObjectsByMark& objects = folders->at(*path);
  const std::string& mark = settings.cipher.mark();
  if (const auto ours = check_marks(objects, mark); !ours && (!named || named->mark != mark)) {
    const Listing own(objects[mark]);
    const ListedObject* point = own.best(&ListedObject::is_restorable);
    if (point == nullptr) return tl::unexpected(ours.error());
    return not_retrieved("a part of " + ours.error().what + ". To use the other part, give this URL:" +
                         line_of_point(settings.url + ObjectKey{*path, mark, point->name}.text(), point));
  }
  Retrieval retrieval(request, Folder(*path, settings.cipher), Listing(std::move(objects[mark])));
  return named ? retrieval.of_named(named->name) : retrieval.of_best();
}

}  // namespace bellwether::bucket
