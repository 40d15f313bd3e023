// bucket/s3_responses.hpp: reads the XML in which S3 sends listings and errors.
// Source:  Amazon S3 API Reference, "ListObjectsV2" and "Error Responses".
// Threads: any.
#pragma once

#include <optional>
#include <vector>

#include "bucket/object_store.hpp"
#include "transport/http_response.hpp"

namespace bellwether::bucket {

struct ListingPage {
  std::vector<ListedKey> keys;
  // The token is empty on the last page.
  std::string next_token;
};

// Returns nullopt unless the text is a whole page. S3 may send invalid XML with the status 200 (OS2).
std::optional<ListingPage> parse_listing(std::string_view xml);
// Returns S3's code and the remedy. The server's own message is left out, because it may repeat a session token.
Error error_in(const transport::HttpResponse& response, const std::string& region);

}  // namespace bellwether::bucket
