#include "transport/proxy.hpp"

#include <gtest/gtest.h>

#include <map>

namespace bellwether::transport::proxy_test {
namespace {

std::string route(const std::string& url, const std::map<std::string, std::string>& variables) {
  const auto proxy = proxy_for(parse_url(url).value(), [&](const char* name) {
    return variables.contains(name) ? variables.at(name).c_str() : nullptr;
  });
  if (!proxy) return proxy.error().what;
  const std::optional<Proxy>& found = *proxy;
  return found ? found->authorization + to_string(found->address) : "direct";
}

TEST(ProxyVariables, AreChosenByTheSchemeAndReadInTheirUsualForms) {
  EXPECT_EQ(route("https://a.test", {{"HTTP_PROXY", "p:1"}}), "direct");
  EXPECT_EQ(route("http://a.test", {{"HTTP_PROXY", " HTTP://p:1/\r"}, {"ALL_PROXY", "p:2"}}), "p:1");
  EXPECT_EQ(route("https://a.test", {{"https_proxy", "p:1"}, {"HTTPS_PROXY", "p:2"}}), "p:1");
  EXPECT_EQ(route("https://a.test", {{"https_proxy", ""}, {"ALL_PROXY", "[::2]:2"}}), "[::2]:2");
  for (const char* value : {"http://u:p%40w@p:1", "u:p@w@p:1"})
    EXPECT_EQ(route("https://a.test", {{"HTTPS_PROXY", value}}),
              "Proxy-Authorization: Basic dTpwQHc=\r\np:1");
  EXPECT_EQ(route("https://a.test", {{"HTTPS_PROXY", "socks5://u:word@p:1"}}),
            "HTTPS_PROXY must have the form http://[USER:PASSWORD@]HOST:PORT");
}

TEST(ProxyVariables, ExemptLoopbackAndWhatNoProxyLists) {
  const auto is_direct = [](const std::string& host, const char* list) {
    return route("https://" + host, {{"HTTPS_PROXY", "p:1"}, {"NO_PROXY", list}}) == "direct";
  };
  for (const char* host : {"localhost", "127.0.0.9:1", "[::1]"}) EXPECT_TRUE(is_direct(host, "")) << host;
  for (const char* list : {"*", "a.test", ".a.test", "*.A.test", "x, id.a.test:443", "a.test."})
    EXPECT_TRUE(is_direct("id.a.test", list)) << list;
  for (const char* list : {"", ",", ".", "d.a.test", "a.test:80", "10.0.0.0/8"})
    EXPECT_FALSE(is_direct("id.a.test", list)) << list;
  EXPECT_TRUE(is_direct("10.1.2.3", "10.0.0.0/8"));
  EXPECT_TRUE(is_direct("[fd00::1]", "[fd00::1]:443"));
  EXPECT_FALSE(is_direct("10.1.2.3", "2.3"));
}

}  // namespace
}  // namespace bellwether::transport::proxy_test
