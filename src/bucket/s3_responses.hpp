// bucket/s3_responses.hpp: reads the XML in which S3 sends listings and errors, and STS its keys.
// Source:  Amazon S3 API Reference, "ListObjectsV2" and "Error Responses".
// Threads: any.
#pragma once

#include <optional>

#include "bucket/object_store.hpp"
#include "bucket/signer.hpp"
#include "transport/http_response.hpp"

namespace bellwether::bucket {

// Returns nullopt unless the text is a whole page. S3 may send invalid XML with the status 200 (OS2).
std::optional<ListingPage> parse_listing(std::string_view xml);
// S3 may also send an error with the status 200.
bool is_error(const transport::HttpResponse& response);
// Returns S3's code, its message and the remedy. The message is shortened, and has no part of `key`. A role's key
// comes with the name of its source.
Error error_in(const transport::HttpResponse& response, const std::string& region, const AccessKey& key = {},
               const std::string& role_source = {});
// Returns true if the error blames the bucket's name, the region, the credentials or the clock, and so not the route.
bool blames_settings(const transport::HttpResponse& response);
bool says_key_expired(const transport::HttpResponse& response);
// Returns a server's message shortened, and without any part of `key`.
std::string shown_message(std::string message, const AccessKey& key);

struct ServerWords {
  std::string code;
  std::string message;
};
// These two functions return empty fields for a text of another form.
AccessKey sts_key_in(std::string_view xml);
ServerWords sts_error_in(std::string_view xml);

enum class Expected { nothing, listing, object };
// Returns false if a successful response has a body that no bucket would send.
bool has_form_of(Expected expected, const transport::HttpResponse& response);

}  // namespace bellwether::bucket
