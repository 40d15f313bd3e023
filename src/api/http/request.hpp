// api/http/request.hpp: one HTTP request as it came, and why one is refused.
// Threads: none, values.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "access/grant.hpp"
#include "access/missing_credential.hpp"
#include "base/bytes.hpp"
#include "protocol/packets.hpp"

namespace bellwether::http {

enum class Method { get, head, post, put, remove, options, other };  // remove: DELETE, a word of C++

struct Header {
  std::string name;  // in lower case
  std::string value;
};

struct Request {
  Method method = Method::other;
  std::string target;  // as sent: path and query
  std::vector<Header> headers;
  bool keeps_alive = true;
  bool takes_chunks = true;  // HTTP/1.1; an older client reads up to the end of the connection
  // The body behind its length, a u32, little-endian: what an append takes as one message, and the memory that the
  // socket was read into.
  Bytes message;
  std::string client;                               // its IP address
  std::shared_ptr<const access::Grant> grant = {};  // by its token; null: it may do everything
  bool is_by_tls = false;
  // The span of this request at this node, if the client traces it.
  TraceParent trace = {};
  // The client has connected to this IP address. Only front ends get it.
  std::string destination = {};

  // The value of the first header of that name (in lower case); empty: there is none. A list that came in several lines
  // is one header here.
  std::string_view header(std::string_view name) const;
  bool has(std::string_view name) const;  // that header, if only without a value
  std::string_view body() const;
};

struct Target {
  std::string_view path;
  // The query is what follows the question mark.
  std::string_view query;
};
Target target_of(const Request& request);

struct Refusal {
  int status = 400;
  ErrorAnswer why;
  std::string allowed = {};    // 405: the methods that are
  std::string challenge = {};  // 401: how to log in, for the header WWW-Authenticate
  // What the clients of a front end expect in the place of this program's own JSON. Without a type: nothing else.
  std::string type = {};
  std::string body = {};
  bool ends_connection = false;  // nothing more is taken on this connection
  // The refusal is about a JWT, so a front end has to pass `why` on to its client (LI5).
  bool is_about_jwt = false;
  // See Response::client_lacks.
  std::optional<access::MissingCredential> client_lacks = {};
};

Refusal refuse(int status, ErrorCode code, std::string message, std::string hint = {});

bool is_same_word(std::string_view left, std::string_view right);  // whatever the case of their ASCII letters
std::string_view trimmed(std::string_view text);                   // without the blanks and tabs around it

// Calls `visit` with each item of a header that is a list, `gzip, deflate;q=0.5`. Empty items are none.
template <typename Visit>
void for_each_item(std::string_view list, Visit visit) {
  while (!list.empty()) {
    const auto comma = list.find(',');
    const auto item = trimmed(list.substr(0, comma));
    if (!item.empty()) visit(item);
    list.remove_prefix(comma == std::string_view::npos ? list.size() : comma + 1);
  }
}

}  // namespace bellwether::http
