// bucket/signer.hpp: signs a request to S3.
// Source:  Amazon S3 API Reference, "Signature Calculations for the Authorization Header" (Signature Version 4).
// Threads: any.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace bellwether::bucket {

struct AccessKey {
  std::string id;
  std::string secret;
  std::string session_token = {};
};

struct S3Request {
  std::string method;
  std::string host;
  // The path and the query are not percent-encoded.
  std::string path;
  std::map<std::string, std::string> query = {};
  // The names are in lower case.
  std::map<std::string, std::string> headers = {};
  std::string_view body = {};
};

std::string target_of(const S3Request& request);
// Returns the lines of all headers but Host, each with CRLF.
std::string signed_headers(S3Request request, const AccessKey& key, const std::string& region,
                           std::uint64_t now_ms);
// Returns the value for Content-MD5, or an empty text where OpenSSL is configured without MD5.
std::string md5_of(std::string_view body);

}  // namespace bellwether::bucket
