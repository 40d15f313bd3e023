#include "peers/peer.hpp"

#include <unistd.h>

#include <cstdlib>
#include <fstream>
#include <sstream>

namespace bellwether::bench {
namespace {

std::string at(std::uint16_t port) { return "127.0.0.1:" + std::to_string(port); }
std::string url(std::uint16_t port) { return "http://" + at(port); }

// etcd syncs its write-ahead log before it acknowledges, unless it is told not to.
std::vector<std::string> prepare_etcd(const std::vector<PeerNode>& nodes, std::size_t number) {
  const PeerNode& own = nodes[number];
  std::string all;
  for (std::size_t i = 0; i < nodes.size(); ++i)
    all += (i == 0 ? "n" : ",n") + std::to_string(i) + "=" + url(nodes[i].peer_port);
  constexpr auto eight_gigabytes = "8589934592";  // of data; its default, 2 GB, is soon full of messages
  return {find_file("etcd"),
          "--name=n" + std::to_string(number),
          "--data-dir=" + own.directory,
          "--listen-client-urls=" + url(own.client_port),
          "--advertise-client-urls=" + url(own.client_port),
          "--listen-peer-urls=" + url(own.peer_port),
          "--initial-advertise-peer-urls=" + url(own.peer_port),
          "--initial-cluster=" + all,
          "--initial-cluster-state=new",
          std::string("--quota-backend-bytes=") + eight_gigabytes,
          "--logger=zap",
          "--log-level=error"};
}

constexpr auto zookeeper_jar = "/usr/share/java/zookeeper.jar";  // its manifest names the others

constexpr auto diagnostics_on_stderr =
    "log4j.rootLogger=WARN, stderr\n"
    "log4j.appender.stderr=org.apache.log4j.ConsoleAppender\n"
    "log4j.appender.stderr.target=System.err\n"
    "log4j.appender.stderr.layout=org.apache.log4j.PatternLayout\n"
    "log4j.appender.stderr.layout.ConversionPattern=%d %p %m%n\n";

std::vector<std::string> prepare_zookeeper(const std::vector<PeerNode>& nodes, std::size_t number) {
  const PeerNode& own = nodes[number];
  std::ofstream(own.directory + "/log4j.properties") << diagnostics_on_stderr;
  std::ofstream(own.directory + "/myid") << number + 1 << "\n";
  std::ofstream settings(own.directory + "/zoo.cfg");
  settings << "tickTime=2000\ninitLimit=10\nsyncLimit=5\nforceSync=yes\nmaxClientCnxns=0\n"
           << "admin.enableServer=false\n4lw.commands.whitelist=srvr\n"
           << "dataDir=" << own.directory << "\nclientPort=" << own.client_port
           << "\nclientPortAddress=127.0.0.1\n";
  for (std::size_t i = 0; i < nodes.size() && nodes.size() > 1; ++i)
    settings << "server." << i + 1 << "=" << at(nodes[i].peer_port) << ":" << nodes[i].election_port << "\n";
  return {find_file("java"),
          "-Xmx2g",
          "-XX:-UsePerfData",  // a file in /tmp, left behind by whom a signal ends
          "-cp",
          own.directory + ":" + zookeeper_jar,
          "org.apache.zookeeper.server.quorum.QuorumPeerMain",
          own.directory + "/zoo.cfg"};
}

}  // namespace

Peer etcd() {
  return {"etcd",
          {{"etcd", "etcd-server"}},
          {LoadShape{1, 1, 1}, LoadShape{8, 256, 1}, LoadShape{4, 8, 100}},
          prepare_etcd};
}

Peer zookeeper() {
  return {"zookeeper",
          {{"java", "default-jre-headless"}, {zookeeper_jar, "libzookeeper-java"}},
          {LoadShape{1, 1, 1}, LoadShape{16, 250, 1}, LoadShape{4, 10, 100}},
          prepare_zookeeper};
}

std::vector<Peer> known_peers() { return {etcd(), zookeeper()}; }

std::string find_file(const std::string& file) {
  const bool is_path = file.find('/') != std::string::npos;
  if (is_path) return ::access(file.c_str(), R_OK) == 0 ? file : std::string();
  const char* path = std::getenv("PATH");
  std::istringstream folders(path == nullptr ? "/usr/bin:/bin" : path);
  for (std::string folder; std::getline(folders, folder, ':');) {
    const std::string candidate = folder + "/" + file;
    if (::access(candidate.c_str(), X_OK) == 0) return candidate;
  }
  return {};
}

}  // namespace bellwether::bench
