#include "bucket/series_ends.hpp"

#include "storage/files/file_names.hpp"

namespace bellwether::bucket {
namespace {

using SeriesEnds = std::vector<SeriesEnd>;

// An error with this code says that only a full listing can tell.
constexpr std::errc needs_full_listing = std::errc::operation_not_supported;
constexpr std::size_t other_folders_max = 10;

SeriesEnd end_in(const Listing& listing, std::uint64_t series, Index base) {
  SeriesEnd end{series};
  const auto is_own_point = [&](const ListedObject& object) {
    return object.name.series == series && object.is_restorable();
  };
  if (const ListedObject* point = listing.best(is_own_point)) end.point = *point;
  if (const ListedObject* tip = listing.to_continue(series, base)) {
    end.tip = *tip;
    end.first = listing.chain_of(*tip).front()->name;
  }
  return end;
}

SeriesEnds ends_in(const Listing& listing, Index base) {
  SeriesEnds ends;
  const std::uint64_t newest = listing.newest_series();
  const ListedObject* best = listing.best(&ListedObject::is_restorable);
  if (best != nullptr && best->name.series != newest)
    ends.push_back(end_in(listing, best->name.series, base));
  if (newest > 0) ends.push_back(end_in(listing, newest, base));
  return ends;
}

class EndSearch {
 public:
  EndSearch(const Surroundings& around, const LogState& state) : around_(around), state_(state) {}

  Result<SeriesEnds> run() const {
    const auto folders = list_series();
    if (!folders) return std::unexpected(folders.error());
    SeriesEnds ends;
    for (const auto& [series, path] : *folders) {
      const auto end = find_end(series, path);
      if (!end) return std::unexpected(end.error());
      if (ends.empty()) {
        ends.push_back(*end);
      } else if (end->point) {
        const auto& newest = ends.front().point;
        if (!newest || newest->name.rank() < end->point->name.rank()) ends.insert(ends.begin(), *end);
        break;
      }
    }
    return ends;
  }

 private:
  using PathsBySeries = std::map<std::uint64_t, std::string, std::greater<>>;

  Result<PathsBySeries> list_series() const {
    const auto page = around_.store.list_page({.prefix = around_.folder.path(), .lists_folders = true});
    if (!page) return std::unexpected(page.error());
    if (!page->next_token.empty() || !objects_in(page->keys).all().empty())
      return failure(needs_full_listing,
                     "the series do not fit on a page, or the server ignores the delimiter");
    // A folder belongs to a series if the name of an object in it would be valid.
    const std::string sample = around_.folder.key_of({.id = {1, 1}});
    PathsBySeries paths;
    for (const std::string& path : page->folders) {
      const auto key = parse_key(path + sample.substr(sample.rfind('/') + 1));
      if (!key) continue;
      if (key->mark == around_.folder.mark()) {
        paths.emplace(key->name.series, path);
      } else if (const auto empty = check_other_mark(path); !empty) {
        return std::unexpected(empty.error());
      }
    }
    return paths;
  }

  // A server may still list a folder whose objects were all deleted.
  Result<void> check_other_mark(const std::string& path) const {
    const auto page = around_.store.list_page({path, "", around_.page_keys});
    if (!page) return std::unexpected(page.error());
    for (const ListedKey& listed : page->keys) {
      if (const auto key = parse_key(listed.key)) return around_.folder.check_mark(key->mark);
    }
    if (page->next_token.empty()) return {};
    return failure(needs_full_listing, "a series may have another key");
  }

  Listing objects_in(const std::vector<ListedKey>& keys) const {
    std::vector<ListedObject> objects;
    for (const ListedKey& listed : keys) {
      const auto key = parse_key(listed.key);
      if (key && key->folder == around_.folder.path())
        objects.push_back({key->name, listed.bytes, listed.is_archived});
    }
    return Listing(std::move(objects));
  }

  // Names begin with their last entry, so a bisection finds the entry from which on the series fits on one page.
  Result<SeriesEnd> find_end(std::uint64_t series, const std::string& path) const {
    Index low = 0;
    Index high = state_.decided + 1;
    bool is_bounded = false;
    for (Index from = 0; from == 0 || low + 1 < high; from = std::max<Index>(1, low + (high - low) / 2)) {
      const std::string after = from == 0 ? "" : path + storage::numbered_name(from, "");
      const auto page = around_.store.list_page({path, after, around_.page_keys});
      if (!page) return std::unexpected(page.error());
      const Listing listing = objects_in(page->keys);
      if (!page->next_token.empty()) {
        low = from;
        // The bucket may be ahead of a member that has just started or is catching up.
        const ListedObject* last = listing.best([](const ListedObject&) { return true; });
        if (last != nullptr && last->name.last >= high && !is_bounded) high = 2 * last->name.last;
      } else if (from == 0) {
        return end_in(listing, series, state_.base);
      } else if (const ListedObject* best = listing.best(is_restore_point)) {
        ListedObject point{best->name, best->bytes};
        point.chain.add(point.name, point.bytes);
        return SeriesEnd{series, point, point, point.name};
      } else if (2 * page->keys.size() > around_.page_keys) {
        // The series ends within a long run, which only its whole chain can continue.
        break;
      } else {
        high = from;
        is_bounded = true;
      }
    }
    return list_to_end(series, path);
  }

  Result<SeriesEnd> list_to_end(std::uint64_t series, const std::string& path) const {
    auto folders = list_folders(around_.store, path);
    if (!folders) return std::unexpected(folders.error());
    return end_in(Listing(std::move((*folders)[around_.folder.path()][around_.folder.mark()])), series,
                  state_.base);
  }

  const Surroundings& around_;
  const LogState& state_;
};

}  // namespace

Result<std::vector<SeriesEnd>> find_series_ends(const Surroundings& around, const LogState& state) {
  auto ends = EndSearch(around, state).run();
  if (ends || ends.error().code == unavailable || ends.error().code == other_key) return ends;
  return around.folder.list(around.store).transform([&](const Listing& listing) {
    return ends_in(listing, state.base);
  });
}

std::optional<std::string> find_other_cluster(const Surroundings& around) {
  const std::string& own = around.folder.path();
  const std::string prefix = own.substr(0, own.size() - around.folder.cluster().size() - 1);
  // The credentials may be limited to the cluster's own folder, so a failure is no problem.
  const ListingPage top =
      around.store.list_page({prefix, "", other_folders_max, true}).value_or(ListingPage());
  for (const std::string& path : top.folders) {
    const ListingPage page = around.store.list_page({path, "", other_folders_max}).value_or(ListingPage());
    for (const ListedKey& listed : page.keys) {
      const auto key = parse_key(listed.key);
      if (key && path != own && (key->folder == path || key->folder == prefix)) return key->folder;
    }
  }
  return std::nullopt;
}

}  // namespace bellwether::bucket
