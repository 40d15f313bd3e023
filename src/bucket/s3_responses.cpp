#include "bucket/s3_responses.hpp"

#include <expat.h>

#include <cstdlib>
#include <memory>

#include "base/printable.hpp"

namespace bellwether::bucket {
namespace {

constexpr std::size_t shown_code_bytes_max = 64;

struct XmlWalk {
  // The visitor gets each element at its end, with a path such as "/Error/Code".
  std::function<void(const std::string& path, const std::string& text)> visit;
  std::string path = {};
  std::string text = {};
};

bool walk_xml(std::string_view xml, XmlWalk walk) {
  const std::unique_ptr<XML_ParserStruct, void (*)(XML_Parser)> parser(XML_ParserCreate(nullptr),
                                                                       XML_ParserFree);
  // A document type could declare entities that expand to gigabytes.
  if (!parser || xml.find("<!DOCTYPE") != std::string_view::npos) return false;
  XML_SetUserData(parser.get(), &walk);
  XML_SetStartElementHandler(parser.get(), [](void* data, const char* name, const char**) {
    auto& state = *static_cast<XmlWalk*>(data);
    state.path.append("/").append(name);
    state.text.clear();
  });
  XML_SetCharacterDataHandler(parser.get(), [](void* data, const char* text, int size) {
    static_cast<XmlWalk*>(data)->text.append(text, static_cast<std::size_t>(size));
  });
  XML_SetEndElementHandler(parser.get(), [](void* data, const char*) {
    auto& state = *static_cast<XmlWalk*>(data);
    state.visit(state.path, state.text);
    state.path.resize(state.path.rfind('/'));
  });
  return XML_Parse(parser.get(), xml.data(), static_cast<int>(xml.size()), 1) == XML_STATUS_OK;
}

std::string remedy_for(int status, const std::string& code) {
  if (code == "NoSuchBucket") return "create the bucket, or correct its name in the URL";
  if (code == "RequestTimeTooSkewed") return "correct this machine's clock";
  if (code == "ExpiredToken" || code == "InvalidToken") return "renew the credentials";
  if (code == "InvalidObjectState") return "bring the bucket's objects back from their archive storage class";
  if (code == "InvalidAccessKeyId" || code == "SignatureDoesNotMatch")
    return "correct the credentials in --bucket-credentials, or in AWS_ACCESS_KEY_ID and "
           "AWS_SECRET_ACCESS_KEY";
  if (status == 401 || status == 403)
    return "check the credentials, the bucket's quota, and the permissions ListBucket, GetObject, PutObject "
           "and DeleteObject";
  return "check AWS_REGION, and that the URL has the form s3://BUCKET/PREFIX or https://HOST/BUCKET/PREFIX";
}

}  // namespace

std::optional<ListingPage> parse_listing(std::string_view xml) {
  ListingPage page;
  ListedKey key;
  std::string is_truncated;
  const auto visit = [&](const std::string& path, const std::string& text) {
    if (path == "/ListBucketResult/Contents/Key") key.key = text;
    if (path == "/ListBucketResult/Contents/Size") key.bytes = std::strtoull(text.c_str(), nullptr, 10);
    if (path == "/ListBucketResult/Contents/StorageClass")
      key.is_archived = text == "GLACIER" || text == "DEEP_ARCHIVE";
    if (path == "/ListBucketResult/Contents") page.keys.push_back(std::exchange(key, {}));
    if (path == "/ListBucketResult/IsTruncated") is_truncated = text;
    if (path == "/ListBucketResult/NextContinuationToken") page.next_token = text;
  };
  if (!walk_xml(xml, {visit}) || (is_truncated != "false" && page.next_token.empty())) return std::nullopt;
  if (is_truncated == "false") page.next_token.clear();
  return page;
}

Error error_in(const transport::HttpResponse& response, const std::string& region) {
  std::string code;
  std::string its_region = header_of(response, "x-amz-bucket-region");
  walk_xml(response.body, {[&](const std::string& path, const std::string& text) {
             if (path == "/Error/Code") code = printable(text.substr(0, shown_code_bytes_max));
             if (path == "/Error/Region") its_region = text;
           }});
  const int status = response.status;
  const std::string what = "it answers " + std::to_string(status) + (code.empty() ? "" : " ") + code + "; ";
  if (status >= 500 || status == 408 || status == 429 || code == "RequestTimeout" || code == "BadDigest")
    return {std::make_error_code(unavailable), what + "if that lasts, check the bucket's server"};
  const std::error_code kind =
      std::make_error_code(code == "NoSuchKey" ? missing : std::errc::permission_denied);
  if (status <= 400 && !its_region.empty() && its_region != region)
    return {kind, what + "set AWS_REGION=" + printable(its_region.substr(0, shown_code_bytes_max))};
  return {kind, what + remedy_for(status, code)};
}

}  // namespace bellwether::bucket
