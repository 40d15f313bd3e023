// DescribeCluster and DescribeLogDirs (api/kafka/admin_calls.hpp).
#include <algorithm>

#include "api/kafka/admin_calls.hpp"
#include "api/kafka/cluster_view.hpp"
#include "api/kafka/operations.hpp"
#include "service/log_service.hpp"
#include "service/part_service.hpp"

namespace bellwether::kafka {
namespace {

struct DescribeClusterRequest {
  bool with_operations = false;
  void fields(Wire& io) { io.field(with_operations); }
};

struct DescribeClusterAnswer {
  ClusterView view;
  std::int32_t allowed = operations::not_told;

  void fields(Wire& io) {
    io.constant(std::int32_t{0});  // throttle time
    io.constant(Code::none);
    io.constant(std::optional<std::string_view>());
    io.field(view.id);
    io.field(view.leader.id);
    write_brokers(io, view, true);
    io.field(allowed);
  }
};

// An unconfirmed member closes the connection without a response, since its list of members may be old.
void describe_cluster(const CallPtr& call, DescribeClusterRequest request,
                      const asio::any_io_executor& executor) {
  with_leader(call, executor, [call, request](bool is_confirmed) {
    if (!is_confirmed || call->is_gone()) return call->hang_up();
    call->answer(DescribeClusterAnswer{view_of(*call), request.with_operations
                                                           ? operations::on_cluster(call->grant())
                                                           : operations::not_told});
  });
}

struct DescribeLogDirsRequest {
  struct Topic {
    std::string_view name;
    std::vector<std::int32_t> parts;
    void fields(Wire& io) {
      io.field(name);
      io.field(parts);
    }
  };
  // Null stands for all parts of all logs.
  std::optional<std::vector<Topic>> topics;

  void fields(Wire& io) { io.field(topics); }

  // The answer goes through the logs that there are, so its cost does not depend on what a request repeats.
  void prepare(std::int16_t) {
    if (!topics) return;
    std::ranges::stable_sort(*topics, {}, &Topic::name);
    for (Topic& topic : *topics) std::ranges::sort(topic.parts);
  }
  const Topic* find(std::string_view name) const {
    const auto found = std::ranges::lower_bound(*topics, name, {}, &Topic::name);
    return found != topics->end() && found->name == name ? &*found : nullptr;
  }
};

// A member has one folder. Its path is nothing that every token should see.
struct LogFolder {
  struct Part {
    std::int32_t number = 0;
    std::int64_t bytes = 0;
    void fields(Wire& io) {
      io.field(number);
      io.field(bytes);
      io.constant(std::int64_t{0});  // lag
      io.constant(false);            // is being moved here
    }
  };
  struct Topic {
    std::string name;
    std::vector<Part> parts = {};
    void fields(Wire& io) {
      io.field(name);
      io.field(parts);
    }
  };
  std::vector<Topic> topics;

  void fields(Wire& io) {
    io.constant(Code::none);
    io.constant(std::string_view("/data"));
    io.field(topics);
    if (io.upto(3)) return;
    // The size of the disk and its free room are not told.
    io.constant(std::int64_t{-1});
    io.constant(std::int64_t{-1});
  }
};

struct DescribeLogDirsAnswer {
  std::vector<LogFolder> folders = std::vector<LogFolder>(1);
  void fields(Wire& io) {
    io.constant(std::int32_t{0});  // throttle time
    if (io.from(3)) io.constant(Code::none);
    io.field(folders);
  }
};

// All parts share the segments, so a part's size is an estimate: the share of all its bytes that its kept messages stand for.
std::int64_t estimate_kept_bytes(const state::Part& part, const service::PartSpan& span) {
  if (span.next == 0) return 0;
  const double share = static_cast<double>(span.next - span.first) / static_cast<double>(span.next);
  return static_cast<std::int64_t>(share * static_cast<double>(part.bytes));
}

void describe_log_dirs(const CallPtr& call, const DescribeLogDirsRequest& request) {
  const state::Logs& logs = call->service().logs()->logs();
  DescribeLogDirsAnswer answer;
  Cost cost;
  for (const auto& [name, log] : logs.all()) {
    const auto* asked = request.topics ? request.find(name) : nullptr;
    if ((request.topics && asked == nullptr) || !service::may_use_log(call->grant(), name)) continue;
    LogFolder::Topic topic{name};
    for (const PartId id : log.parts) {
      const state::Part& part = *logs.find(id);
      const auto number = static_cast<std::int32_t>(part.number);
      if (asked != nullptr && !std::ranges::binary_search(asked->parts, number)) continue;
      if (const auto span = call->service().parts()->span(id, service::own_work))
        topic.parts.push_back({number, estimate_kept_bytes(part, *span)});
    }
    cost += {.records = topic.parts.size(), .bytes = name.size()};
    answer.folders.front().topics.push_back(std::move(topic));
  }
  call->answer(std::move(answer), cost);
}

}  // namespace

void add_cluster_calls(Calls& calls, const asio::any_io_executor& executor) {
  calls.add<DescribeClusterRequest>({.key = 60, .name = "DescribeCluster", .flexible_from = 0},
                                    [executor](const CallPtr& call, DescribeClusterRequest request) {
                                      describe_cluster(call, request, executor);
                                    });
  calls.add<DescribeLogDirsRequest>({.key = 35, .name = "DescribeLogDirs", .last = 4, .flexible_from = 2},
                                    describe_log_dirs);
}

}  // namespace bellwether::kafka
