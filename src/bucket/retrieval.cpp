#include "bucket/retrieval.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "backup/restore_point.hpp"
#include "base/printable.hpp"
#include "base/size_text.hpp"
#include "protocol/plain_json.hpp"
#include "protocol/topic_name.hpp"

namespace bellwether::bucket {
namespace {

using FoldersByPath = std::map<std::string, ObjectsByMark>;

constexpr std::uint64_t rolled_back_after_ms = 600'000;
constexpr const char* remedy_for_lost_object =
    "\nIf the cluster still runs, bellwetherctl backup --verify-bucket makes it upload a new full copy. If "
    "the bucket keeps versions, bring the object's earlier version back";

std::unexpected<Error> not_retrieved(std::string why) {
  return failure(std::errc::invalid_argument, std::move(why));
}

// S3 goes on listing an object as archived after it was brought back, so only a GET can tell whether it is lost.
Result<FoldersByPath> list_for_reading(ObjectStore& store, const std::string& prefix) {
  auto folders = list_folders(store, prefix);
  if (!folders) return folders;
  for (auto& [path, by_mark] : *folders) {
    for (auto& [mark, objects] : by_mark) {
      for (ListedObject& object : objects) object.is_lost = false;
    }
  }
  return folders;
}

std::uint64_t latest_upload_ms(const ObjectsByMark& by_mark) {
  std::uint64_t latest_ms = 0;
  for (const auto& [mark, objects] : by_mark) {
    for (const ListedObject& object : objects) latest_ms = std::max(latest_ms, object.name.time_ms);
  }
  return latest_ms;
}

std::string prefix_of_folder(const std::string& path) {
  return path.substr(0, path.rfind('/', path.size() - 2) + 1);
}

bool has_inner_folder(const FoldersByPath& folders, const std::string& path) {
  const auto next = folders.upper_bound(path);
  return next != folders.end() && next->first.starts_with(path);
}

std::string line_of_point(const std::string& url, const ListedObject* point) {
  const std::string figures = point == nullptr
                                  ? "no restore point"
                                  : rfc3339(point->name.time_ms) + "  " + size_in_words(point->chain.bytes);
  return "\n  " + figures + "  " + printable(url);
}

struct FolderSummary {
  Origin origin;
  std::string line;
};

FolderSummary summarize(ObjectStore& store, const Settings& settings, const FoldersByPath& folders,
                        const std::string& path) {
  const auto& [mark, objects] = *folders.at(path).begin();
  const Listing listing(objects);
  const ListedObject* point = listing.best(&ListedObject::is_restorable);
  FolderSummary summary;
  if (point != nullptr && mark == settings.cipher.mark())
    summary.origin = origin_of(store, Folder(path, settings.cipher), listing.chain_of(*point));
  // The URL of a folder with another one inside is ambiguous, unlike that of its restore point.
  const bool names_point = point != nullptr && has_inner_folder(folders, path);
  summary.line =
      line_of_point(settings.url + (names_point ? ObjectKey{path, mark, point->name}.text() : path), point);
  if (!summary.origin.former.empty())
    summary.line += "  (restored from " + printable(summary.origin.former) + ")";
  return summary;
}

// The newest folder may belong to an empty cluster that somebody has started by mistake, and the nearest one to a
// former cluster (OS10).
Result<std::string> choose_folder(ObjectStore& store, const FoldersByPath& folders, const Settings& settings,
                                  const std::string& prefix) {
  const std::string url = settings.url + prefix;
  if (folders.empty()) {
    return not_retrieved(
        url +
        " has no backup: give the URL that the nodes have as --bucket. If the backup was deleted "
        "from a bucket that keeps versions, remove the delete markers");
  }
  std::vector<std::string> nearest;
  for (const auto& [path, objects] : folders) {
    if (path == prefix || prefix_of_folder(path) == prefix) nearest.push_back(path);
  }
  if (nearest.size() == 1 && !has_inner_folder(folders, nearest.front())) {
    const std::uint64_t own_ms = latest_upload_ms(folders.at(nearest.front()));
    if (std::ranges::none_of(folders,
                             [own_ms](const auto& other) { return latest_upload_ms(other.second) > own_ms; }))
      return nearest.front();
  }
  std::string text = url + " has the backups of these clusters. Give the URL of one:";
  for (const auto& [path, objects] : folders) text += summarize(store, settings, folders, path).line;
  return not_retrieved(text);
}

// Clients may hold the numbers of a cluster that was restored earlier, which the new epoch has to exceed even if this
// machine's clock is slow.
void note_other_folders(ObjectStore& store, const Settings& settings, const FoldersByPath& folders,
                        const std::string& own_path, Retrieved& retrieved) {
  std::uint64_t& written_ms = retrieved.options.written_ms;
  const std::uint64_t own_ms = written_ms;
  std::string newer;
  for (const auto& [path, objects] : folders) {
    if (path == own_path) continue;
    const FolderSummary summary = summarize(store, settings, folders, path);
    const std::uint64_t latest_ms = latest_upload_ms(objects);
    if (summary.origin.epoch > 0) written_ms = std::max({written_ms, latest_ms, summary.origin.epoch});
    if (latest_ms > own_ms) newer += summary.line;
  }
  if (!newer.empty())
    retrieved.warnings.push_back("other clusters have newer backups than this one:" + newer);
}

class Retrieval {
 public:
  Retrieval(const RetrievalRequest& request, Folder folder, Listing listing)
      : request_(request), folder_(std::move(folder)), listing_(std::move(listing)) {}

  Result<Retrieved> of_named(const ObjectName& name) {
    const ListedObject* point = listing_.find(name.id);
    if (point == nullptr || !is_restore_point(*point)) return refused("the bucket has no such restore point");
    return fetch(*point).transform([&](backup::Reader reader) { return finish(*point, std::move(reader)); });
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
      auto reader = fetch(*point);
      if (!reader) return std::unexpected(reader.error());
      const auto found = find_limit(*reader, point == points.front());
      if (found) return finish(*point, *std::move(reader));
      if (points.size() == 1 || found.error().code != std::errc::invalid_argument)
        return std::unexpected(found.error());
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

  std::unexpected<Error> refused(std::string why, const ListedObject* also = nullptr) const {
    Listing::Objects points = listing_.best_of_each_series(&ListedObject::is_restorable);
    if (also != nullptr && also->is_whole && std::ranges::count(points, also) == 0) points.push_back(also);
    why += points.empty() ? ". No restore point is whole"
                          : ". To use one of these restore points, give its URL:";
    for (const ListedObject* point : points)
      why += line_of_point(request_.settings.url + folder_.key_of(point->name), point);
    return not_retrieved(std::move(why));
  }

  std::unexpected<Error> refused_for_loss(std::string why) const {
    return not_retrieved(refused(std::move(why)).error().what + remedy_for_lost_object);
  }

  Result<backup::Reader> fetch(const ListedObject& point) {
    if (!point.is_whole)
      return refused_for_loss("the restore point of " + rfc3339(point.name.time_ms) +
                              " needs an object that is missing");
    std::set<ObjectId> lost;
    auto reader = open_chain(request_.open_store, folder_, listing_.chain_of(point), request_.progress, lost);
    if (lost.empty()) return reader;
    listing_.mark_lost(lost);
    return refused_for_loss(reader.error().what);
  }

  // Fails unless the series has the wanted point. Only the best series may end before it (OS11).
  Result<void> find_limit(backup::Reader& reader, bool may_end_before) {
    const backup::LogLimit& limit = request_.limit;
    const std::uint64_t end_ms = reader.contents().complete_to_ms;
    bool reaches = limit.time_ms && *limit.time_ms <= end_ms;
    if (limit.offset || (!limit.log.empty() && !limit.time_ms)) {
      const auto seen = backup::find_last_seen(
          reader, limit.log.empty() ? std::string(messages_log_name) : limit.log, limit.partition);
      if (!seen) return std::unexpected(seen.error());
      options_.last_seen = *seen;
      if (!limit.time_ms && !topic_) {
        topic_ = seen->id;
        may_end_before = true;
      }
      if (topic_.value_or(seen->id) != seen->id)
        return not_retrieved("it has only an earlier topic of that name");
      reaches = reaches || (limit.offset && *limit.offset <= seen->end);
    }
    if (!reaches && !may_end_before) return not_retrieved("it ends earlier, at " + rfc3339(end_ms));
    return backup::find_restore_point(reader, limit).transform([this](const backup::RestorePoint& found) {
      options_.point = found;
    });
  }

  Retrieved finish(const ListedObject& point, backup::Reader reader) {
    Retrieved retrieved{.reader = std::move(reader), .options = options_};
    const ListedObject* best = listing_.best(is_restore_point);
    if (best == &point || !request_.is_for_new_cluster) return retrieved;
    const auto newest =
        fetch(*best).and_then([&](backup::Reader later) { return backup::check(later, request_.progress); });
    if (newest) {
      retrieved.revoked_later = newest->state.store().revoked();
      retrieved.options.used_later = newest->used_offsets;
    } else if (retrieved.reader.contents().is_closed) {
      retrieved.warnings.push_back(
          "the newest restore point cannot be read, so names that were revoked after " +
          rfc3339(point.name.time_ms) + " are valid again: revoke them once more");
    }
    return retrieved;
  }

  const RetrievalRequest& request_;
  const Folder folder_;
  Listing listing_;
  backup::RestoreOptions options_;
  // This is the latest topic that had the wanted name.
  std::optional<TopicId> topic_;
};

Result<Retrieved> retrieve_from(const RetrievalRequest& request, const std::string& path,
                                ObjectsByMark objects, const std::optional<ObjectKey>& named) {
  const Settings& settings = request.settings;
  const std::string& mark = settings.cipher.mark();
  if (const auto ours = check_marks(objects, mark); !ours && (!named || named->mark != mark)) {
    const Listing own(objects[mark]);
    const ListedObject* point = own.best(&ListedObject::is_restorable);
    if (point == nullptr) return std::unexpected(ours.error());
    return not_retrieved("a part of " + ours.error().what + ". To use the other part, give this URL:" +
                         line_of_point(settings.url + ObjectKey{path, mark, point->name}.text(), point));
  }
  Retrieval retrieval(request, Folder(path, settings.cipher), Listing(std::move(objects[mark])));
  return named ? retrieval.of_named(named->name) : retrieval.of_best();
}

}  // namespace

Result<Retrieved> retrieve(const RetrievalRequest& request) {
  const Settings& settings = request.settings;
  const auto named = parse_key(settings.prefix.substr(0, settings.prefix.size() - 1));
  const std::string& prefix = named ? named->folder : settings.prefix;
  const std::unique_ptr<ObjectStore> store = request.open_store();
  auto folders = list_for_reading(*store, prefix);
  if (!folders) return std::unexpected(folders.error());
  const auto path = named && folders->contains(prefix) ? Result<std::string>(prefix)
                                                       : choose_folder(*store, *folders, settings, prefix);
  if (!path) return std::unexpected(path.error());
  auto retrieved = retrieve_from(request, *path, folders->at(*path), named);
  if (!retrieved || !request.is_for_new_cluster) return retrieved;

  if (!has_inner_folder(*folders, *path)) retrieved->removable_url = settings.url + *path;
  retrieved->options.bucket_url = settings.url + prefix_of_folder(*path);
  retrieved->options.bucket_url.pop_back();
  retrieved->options.written_ms = latest_upload_ms(folders->at(*path));
  // The credentials may be limited to the folder, so a failure to list its neighbours is no error.
  if (*path == prefix) {
    if (auto wider = list_for_reading(*store, prefix_of_folder(*path))) folders = std::move(wider);
  }
  note_other_folders(*store, settings, *folders, *path, *retrieved);
  return retrieved;
}

}  // namespace bellwether::bucket
