// client/members.hpp: the members that a client knows, most promising first. It starts with those that the
// user named and learns more from answers, so that one living member at the start is enough.
// Threads: one. No I/O.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

namespace bellwether::client {

class Members {
 public:
  // Says where this client reaches the members, if that is not at their advertised addresses (client/routes.hpp).
  struct Routes {
    std::map<std::string, std::string> by_advertised;
    // The client has come by one of the routes, so it does not try the advertised addresses any more.
    bool are_proven = false;
    // This text changes whenever the routes have to be asked for again.
    std::string source;
  };

  explicit Members(std::vector<std::string> seeds);  // HOST:PORT each

  void learn(const std::string& address);
  // All there are: others are forgotten, but for the seeds.
  void learn_all(const std::vector<std::string>& addresses);
  void learn_leader(const std::string& address);  // to be asked first
  void doubt(const std::string& address);         // it did not answer, or broke off: to be asked last

  const std::vector<std::string>& candidates() const { return by_hope_; }  // valid until the next change
  bool is_seed(const std::string& address) const;

  // From now on the functions that learn an advertised address take its route.
  void use(Routes routes);
  const Routes& routes() const { return *routes_; }
  // Returns the argument if it has no route.
  std::string route_to(const std::string& advertised) const;
  // This is the cluster of the seeds, once one of them has turned out to be no advertised address. An advertised address
  // such as 127.0.0.1:8001 may then lead to another cluster.
  const std::string& cluster() const { return *cluster_; }
  void expect_cluster(const std::string& id) { *cluster_ = id; }

 private:
  std::vector<std::string> with_routes(const std::vector<std::string>& addresses) const;
  void add(const std::string& address);

  // Copies share these two, so that the library's producers and consumers learn them for the whole client.
  std::shared_ptr<Routes> routes_ = std::make_shared<Routes>();
  std::shared_ptr<std::string> cluster_ = std::make_shared<std::string>();
  std::vector<std::string> seeds_;
  std::vector<std::string> by_hope_;
};

}  // namespace bellwether::client
