#include "api/kafka/share/node_share_host.hpp"

#include "api/kafka/share/dead_letters.hpp"
#include "service/topic_service.hpp"

namespace bellwether::kafka {
namespace {

class NodeShareHost final : public ShareHost {
 public:
  NodeShareHost(CoordinatorRuntime& runtime, service::Service& service, asio::any_io_executor executor)
      : runtime_(runtime), service_(service), executor_(std::move(executor)) {}

  state::ConsumerGroups stored_groups() const override { return runtime_.group_store(); }
  std::uint64_t now_ms() const override { return service_.logs()->now_ms(); }

  std::optional<service::PartitionBounds> bounds(PartitionId partition) const override {
    return service_.logs()->span(partition, service::own_work);
  }

  std::uint64_t count_deleted(PartitionId id, Offset first, Offset end) const override {
    const service::TopicService& topics = *service_.logs();
    const state::Partition& partition = *topics.logs().find(id);
    return partition.gaps.count(
        first, std::min(end, partition.deleted_end(topics.start_offset(id, service::own_work))));
  }

  Subscription when_grown(const std::string& group_id, const service::ReadPosition& end,
                          std::function<void()> grown) override {
    return service_.logs()->wait({end}, service::own_work, [this, group_id, grown = std::move(grown)] {
      grown();
      resume(group_id);
    });
  }

  Subscription send_letters(LetterOrder order, std::function<void(LetterResult)> done) override {
    auto finish = [this, group_id = order.group_id, done = std::move(done)](LetterResult result) {
      done(std::move(result));
      resume(group_id);
    };
    return send_dead_letters(service_, executor_, std::move(order), std::move(finish));
  }

  void warn(const std::string& line) override { service_.warn(line); }

 private:
  void resume(const std::string& group_id) {
    runtime_.post([group_id](Coordinator* coordinator, const state::ConsumerGroups& group_store) {
      if (coordinator != nullptr)
        coordinator->with_share_group(group_store, group_id, Coordinator::IfAbsent::fail, [](ShareGroup&) {});
    });
  }

  CoordinatorRuntime& runtime_;
  service::Service& service_;
  const asio::any_io_executor executor_;
};

}  // namespace

std::shared_ptr<ShareHost> make_share_host(CoordinatorRuntime& runtime, service::Service& service,
                                           asio::any_io_executor executor) {
  return std::make_shared<NodeShareHost>(runtime, service, std::move(executor));
}

}  // namespace bellwether::kafka
