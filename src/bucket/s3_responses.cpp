#include "bucket/s3_responses.hpp"

#include <expat.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cstdlib>
#include <memory>

#include "base/ascii.hpp"
#include "base/printable.hpp"
#include "base/utf8.hpp"

namespace bellwether::bucket {
namespace {

constexpr std::size_t shown_code_bytes_max = 64;
constexpr std::size_t shown_message_bytes_max = 400;
// A secret key has 40 characters. Signatures and session tokens have more.
constexpr std::ptrdiff_t secret_word_bytes_min = 40;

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

std::string with_replaced(std::string_view text, std::string_view part, std::string_view replacement) {
  std::string result;
  for (auto at = text.find(part); !part.empty() && at != std::string_view::npos; at = text.find(part)) {
    result.append(text.substr(0, at)).append(replacement);
    text.remove_prefix(at + part.size());
  }
  return result.append(text);
}

std::errc kind_of_refusal(const std::string& code) {
  if (code == "NoSuchKey") return missing;
  if (code == "InvalidObjectState") return in_archive;
  // A probe asks for the first byte, which only an emptied object lacks.
  return code == "InvalidRange" ? damaged : std::errc::permission_denied;
}

bool blames_token(const std::string& code) {
  return code == "ExpiredToken" || code == "TokenRefreshRequired" || code == "InvalidToken";
}

bool blames_key(const std::string& code) {
  return blames_token(code) || code == "InvalidAccessKeyId" || code == "SignatureDoesNotMatch";
}

std::string remedy_for(int status, const std::string& code, const std::string& message) {
  if (code == "NoSuchBucket") return "create the bucket, or correct its name in the URL";
  if (code == "RequestTimeTooSkewed") return "correct this machine's clock";
  if (blames_token(code)) return "renew the credentials";
  if (code == "InvalidObjectState") return "bring the bucket's objects back from their archive storage class";
  if (code == "InvalidAccessKeyId" || code == "SignatureDoesNotMatch")
    return "correct the credentials in --bucket-credentials, or in AWS_ACCESS_KEY_ID and "
           "AWS_SECRET_ACCESS_KEY";
  if (code.starts_with("KMS.") || message.find("kms:") != std::string::npos)
    return "check the bucket's KMS key, for which the credentials need kms:GenerateDataKey and kms:Decrypt";
  if (status == 401 || status == 403)
    return "check the credentials, the bucket's quota, and the permissions ListBucket, GetObject, PutObject "
           "and DeleteObject";
  return "check --bucket-region, and that the URL has the form s3://BUCKET/PREFIX or "
         "https://HOST/BUCKET/PREFIX";
}

}  // namespace

// A server may repeat the request's credentials in its message, also in part or percent-encoded.
std::string shown_message(std::string message, const AccessKey& key) {
  for (const std::string& secret : {key.session_token, key.secret})
    message = with_replaced(message, secret, "[hidden]");
  const auto is_in_word = [](char letter) {
    return ascii::is_alphanumeric(letter) || std::string_view("+/=%").find(letter) != std::string_view::npos;
  };
  std::string shown;
  for (auto at = message.begin(); at != message.end();) {
    const auto end = std::max(at + 1, std::find_if_not(at, message.end(), is_in_word));
    shown += end - at < secret_word_bytes_min ? std::string(at, end) : "[hidden]";
    at = end;
    if (shown.size() > shown_message_bytes_max && at != message.end()) {
      shown += "...";
      break;
    }
  }
  // A semicolon separates the remedy from the rest of an error.
  std::ranges::replace(shown, ';', ',');
  return printable(ascii::trim(shown, " \t\r\n"));
}

AccessKey sts_key_in(std::string_view xml) {
  const std::string parent =
      "/AssumeRoleWithWebIdentityResponse/AssumeRoleWithWebIdentityResult/Credentials/";
  AccessKey key;
  const auto visit = [&](const std::string& path, const std::string& text) {
    const std::string_view value = ascii::trim(text, " \t\r\n");
    if (path == parent + "AccessKeyId") key.id = value;
    if (path == parent + "SecretAccessKey") key.secret = value;
    if (path == parent + "SessionToken") key.session_token = value;
  };
  return walk_xml(ascii::trim(xml, " \t\r\n"), {visit}) ? key : AccessKey();
}

ServerWords sts_error_in(std::string_view xml) {
  ServerWords words;
  walk_xml(ascii::trim(xml, " \t\r\n"), {[&words](const std::string& path, const std::string& text) {
             if (path.ends_with("/Error/Code")) words.code = text;
             if (path.ends_with("/Error/Message")) words.message = text;
           }});
  return words;
}

bool says_key_expired(const transport::HttpResponse& response) {
  return is_error(response) && (response.body.find("<Code>ExpiredToken<") != std::string::npos ||
                                response.body.find("<Code>TokenRefreshRequired<") != std::string::npos);
}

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
    if (path == "/ListBucketResult/CommonPrefixes/Prefix") page.folders.push_back(text);
    if (path == "/ListBucketResult/IsTruncated") is_truncated = text;
    if (path == "/ListBucketResult/NextContinuationToken") page.next_token = text;
  };
  if (!walk_xml(xml, {visit}) || (is_truncated != "false" && page.next_token.empty())) return std::nullopt;
  if (is_truncated == "false") page.next_token.clear();
  return page;
}

bool is_error(const transport::HttpResponse& response) {
  if (response.status >= 300) return true;
  std::string_view body = ascii::trim(without_utf8_mark(response.body), " \t\r\n");
  if (body.starts_with("<?xml")) body.remove_prefix(std::min(body.find('<', 1), body.size()));
  return body.starts_with("<Error>") || body.starts_with("<Error ");
}

bool has_form_of(Expected expected, const transport::HttpResponse& response) {
  const std::string_view body = ascii::trim(without_utf8_mark(response.body), " \t\r\n");
  if (expected == Expected::nothing) return body.empty();
  if (expected == Expected::listing) return body.find("ListBucketResult") != std::string_view::npos;
  // An encrypted object begins with random bytes, which may include "<" but are not text for long.
  constexpr std::size_t text_bytes = 32;
  const bool is_markup = body.starts_with('<') && body.size() >= text_bytes &&
                         std::ranges::all_of(body.substr(0, text_bytes), [](unsigned char c) {
                           return std::isprint(c) != 0 || std::isspace(c) != 0;
                         });
  return !is_markup && !header_of(response, "Content-Type").starts_with("text/html");
}

bool blames_settings(const transport::HttpResponse& response) {
  return std::ranges::any_of(std::array{"NoSuchBucket", "PermanentRedirect", "AuthorizationHeaderMalformed",
                                        "InvalidAccessKeyId", "SignatureDoesNotMatch", "RequestTimeTooSkewed",
                                        "ExpiredToken", "TokenRefreshRequired", "InvalidToken"},
                             [&response](const std::string& code) {
                               return response.body.find("<Code>" + code + "<") != std::string::npos;
                             });
}

Error error_in(const transport::HttpResponse& response, const std::string& region, const AccessKey& key,
               const std::string& role_source) {
  std::string message;
  std::string code;
  std::string its_region = header_of(response, "x-amz-bucket-region");
  walk_xml(ascii::trim(response.body, " \t\r\n"), {[&](const std::string& path, const std::string& text) {
             if (path == "/Error/Code") code = printable(text.substr(0, shown_code_bytes_max));
             if (path == "/Error/Message") message = shown_message(text, key);
             if (path == "/Error/Region") its_region = text;
           }});
  const int status = response.status;
  const std::string what = "it answers " + std::to_string(status) + (code.empty() ? "" : " ") + code +
                           (message.empty() ? "" : " (" + message + ")") + "; ";
  // The four codes have the status 400, but come from a connection that has broken or stalled.
  if (status < 300 || (status >= 500 && status != 501) || status == 408 || status == 429 ||
      code == "RequestTimeout" || code == "BadDigest" || code == "IncompleteBody" ||
      code == "ClientDisconnect")
    return {std::make_error_code(unavailable), what + "if that lasts, check the bucket's server"};
  const std::error_code kind = std::make_error_code(kind_of_refusal(code));
  if (status <= 400 && !its_region.empty() && its_region != region)
    return {kind, what + "set --bucket-region " + printable(its_region.substr(0, shown_code_bytes_max))};
  if (!role_source.empty() && blames_key(code))
    return {kind, what + "check that " + role_source + " gives out current keys for this bucket's server"};
  return {kind, what + remedy_for(status, code, message)};
}

}  // namespace bellwether::bucket
