#include "api/consul/catalog_calls.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "api/consul/catalog_views.hpp"
#include "api/consul/kv_query.hpp"
#include "api/consul/reading.hpp"

namespace bellwether::consul {
namespace {

class CatalogQuestion : public Question {
 public:
  CatalogQuestion(View view, Filter filter, bool with_output, const catalog::UnwrittenOutputs& unwritten)
      : view_(std::move(view)),
        filter_(std::move(filter)),
        with_output_(with_output),
        present_outputs_(unwritten) {}

  service::Need need() const override {
    return with_output_ ? access::Right::services : access::Right::token;
  }
  std::vector<KeyRange> ranges(const state::Store& store) const override {
    if (view_.reads == View::Reads::nothing) return {one_key("")};
    if (view_.reads == View::Reads::nodes) return {catalog::range_of_external_nodes()};
    std::vector<KeyRange> ranges = listed(store);
    if (view_.items == View::Items::catalog_entries || !view_.node_meta.empty())
      ranges.push_back(catalog::range_of_external_nodes());
    if (view_.reads != View::Reads::all) ranges.push_back(catalog::range_of_spellings(view_.service));
    if (view_.reads == View::Reads::service_and_members) ranges.push_back(catalog::range_of_members());
    return ranges;
  }
  // The watch covers all nodes, but only those with an instance of the service count for the index (AG13).
  Revision index(const state::Store& store) const override {
    if (!is_about_one_service()) return Question::index(store);
    const bool shows_health = view_.reads == View::Reads::service_and_members;
    const bool shows_nodes = view_.items == View::Items::catalog_entries || !view_.node_meta.empty();
    Revision greatest = store.index_of(catalog::range_of_spellings(view_.service));
    for (const KeyRange& range : listed(store)) {
      greatest = std::max(greatest, store.index_of(range));
      if (!shows_health && !shows_nodes) continue;
      for (const NodeId node : catalog::nodes_in(store, range)) {
        const KeyRange shown =
            shows_health ? catalog::range_of_node(node) : catalog::range_of_external_node(node);
        greatest = std::max(greatest, store.index_of(shown));
      }
    }
    return greatest;
  }
  Cost size_of_index(const state::Store& store) const override {
    // Each node takes a search of the tree.
    constexpr std::uint64_t search_factor = 4;
    Cost cost{.records = 1};
    if (!is_about_one_service()) return cost;
    for (const KeyRange& range : listed(store)) {
      const Cost instances = catalog::size_of(store, range);
      cost += Cost{.records = search_factor * instances.records, .bytes = instances.bytes};
    }
    return cost;
  }
  bool lists_members() const override {
    return view_.reads == View::Reads::nodes || http::is_same_word(view_.service, own_service_name);
  }
  void take_along(service::Service& service) override {
    nodes_.emplace(service);
    unwritten_ = present_outputs_;
  }
  Cost size(const state::Store& store) const override {
    // A filter reads each item back from its JSON, which takes several times as long as to write it.
    constexpr std::uint64_t filter_factor = 16;
    Cost cost = catalog::size_of(store, catalog::range_of_members());
    for (const KeyRange& range : listed(store)) cost += catalog::size_of(store, range);
    cost.bytes *= (filter_.keeps_all() ? 1 : filter_factor) + view_.wanted_tags + view_.node_meta.size();
    return cost;
  }
  Answer answer(const state::Store& store) const override {
    return view_.tell({store, nodes_->with_external(store), MemberHealth(store, *nodes_, with_output_),
                       filter_, with_output_, unwritten_, listed(store), view_.node_meta});
  }

 private:
  bool is_about_one_service() const {
    return (view_.reads == View::Reads::service || view_.reads == View::Reads::service_and_members) &&
           !lists_members();
  }
  std::vector<KeyRange> listed(const state::Store& store) const {
    if (view_.reads == View::Reads::nothing) return {};
    if (view_.reads == View::Reads::nodes) return {catalog::range_of_members()};
    if (view_.reads == View::Reads::all) return {catalog::range_of_all()};
    return catalog::ranges_of_any_spelling(store, view_.service);
  }

  const View view_;
  const Filter filter_;
  const bool with_output_;
  const catalog::UnwrittenOutputs& present_outputs_;
  catalog::UnwrittenOutputs unwritten_;
  std::optional<Nodes> nodes_;
};

std::variant<Filter, http::Response> filter_of(service::Service& service, const View& view,
                                               const http::Target& target) {
  const std::string text = parameter(target.query, "filter");
  if (text.empty()) return Filter();
  if (view.items == View::Items::none) return refuse_filter();
  return Filter::read(text, sample_of(view.items, Nodes(service)));
}

}  // namespace

Subscription answer_from_catalog(service::Service& service, const catalog::UnwrittenOutputs& unwritten,
                                 const http::Target& target, const service::GrantPtr& grant,
                                 asio::any_io_executor executor, Reply done) {
  auto waiting = read_waiting(target.query);
  if (auto* refusal = std::get_if<http::Response>(&waiting)) return done(std::move(*refusal)), nullptr;
  auto view = view_of(target.path, target.query);
  if (!view) return done(refuse(404, "there is no call " + std::string(target.path))), nullptr;
  auto filter = filter_of(service, *view, target);
  if (auto* refusal = std::get_if<http::Response>(&filter)) return done(std::move(*refusal)), nullptr;
  auto question = std::make_shared<CatalogQuestion>(*std::move(view), std::get<Filter>(filter),
                                                    service::may_see_outputs(grant), unwritten);
  return start_reading(service, std::move(question), grant, std::get<Waiting>(waiting), std::move(executor),
                       std::move(done));
}

}  // namespace bellwether::consul
