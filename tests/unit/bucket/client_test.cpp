// What the client of S3 sends, and what it makes of responses and settings.
#include <gmock/gmock.h>

#include "bucket/s3_responses.hpp"
#include "bucket/settings.hpp"

namespace bellwether::bucket::client_test {
namespace {

using testing::HasSubstr;

// The requests and the key are the examples of the Amazon S3 API Reference, "Signature Calculations for the
// Authorization Header: Transferring Payload in a Single Chunk".
TEST(Signer, AgreesWithTheExamplesOfAws) {
  const std::string host = "examplebucket.s3.amazonaws.com";
  const std::map<std::string, S3Request> examples = {
      {"f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41",
       {"GET", host, "/test.txt", {}, {{"range", "bytes=0-9"}}}},
      {"98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd",
       {"PUT",
        host,
        "/test$file.text",
        {},
        {{"date", "Fri, 24 May 2013 00:00:00 GMT"}, {"x-amz-storage-class", "REDUCED_REDUNDANCY"}},
        "Welcome to Amazon S3."}},
      {"fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543",
       {"GET", host, "/", {{"lifecycle", ""}}}},
      {"34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7",
       {"GET", host, "/", {{"prefix", "J"}, {"max-keys", "2"}}}}};
  const AccessKey key{"example", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"};
  for (const auto& [signature, request] : examples)
    EXPECT_THAT(signed_headers(request, key, "us-east-1", 1'369'353'600'000),
                HasSubstr("Signature=" + signature));
}

TEST(S3Responses, OnlyAWholePageIsAListing) {
  const std::string xml =
      "<ListBucketResult xmlns='x'><IsTruncated>true</IsTruncated><Contents><Key>a&amp;b</Key><Size>7</Size>"
      "<StorageClass>GLACIER</StorageClass></Contents><NextContinuationToken>t</NextContinuationToken></"
      "ListBucketResult>";
  const ListingPage page = parse_listing(xml).value();
  EXPECT_THAT(page.keys, testing::ElementsAre(testing::FieldsAre("a&b", 7, true)));
  EXPECT_EQ(page.next_token, "t");
  for (std::size_t size = 0; size < xml.size(); ++size) EXPECT_FALSE(parse_listing(xml.substr(0, size)));
  EXPECT_FALSE(parse_listing("<html/>"));
  EXPECT_FALSE(parse_listing("<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>"));
}

TEST(S3Responses, AnErrorInTheBodyCountsWithAnyStatus) {
  for (const char* body :
       {"<Error><Code>SlowDown</Code></Error>", " \n<?xml version='1.0'?>\n <Error xmlns='x'><Co"}) {
    EXPECT_TRUE(is_error({200, "", body}));
    EXPECT_EQ(error_in({200, "", body}, "a").code, unavailable);
  }
  for (const char* body : {"", "<", "<?xml", "a message with <Error>"})
    EXPECT_FALSE(is_error({200, "", body}));
}

TEST(S3Responses, APageIsToldFromAnObjectThatBeginsLikeOne) {
  const transport::HttpResponse page{200, "", "\n<!-- filter -->\n<html>This address is blocked.</html>"};
  for (const Expected expected : {Expected::nothing, Expected::listing, Expected::object})
    EXPECT_FALSE(has_form_of(expected, page));
  EXPECT_TRUE(has_form_of(Expected::object, {206, "", "<"}));
  EXPECT_TRUE(has_form_of(Expected::object, {200, "", "<a" + std::string(100, '\x9c')}));
  EXPECT_TRUE(has_form_of(Expected::nothing, {200, "", ""}));
}

TEST(S3Responses, AnErrorHasTheCodeTheMessageAndTheRemedyButNoSecret) {
  const auto shown = [](const std::string& code, const std::string& message) {
    const std::string body = "<Error><Code>" + code + "</Code><Message>" + message + "</Message></Error>";
    return error_in({400, "", body}, "a", {"id", "secret", "t-1"}).what;
  };
  EXPECT_EQ(shown("ExpiredToken", "t-1; secret\n" + std::string(64, 'f')),
            "it answers 400 ExpiredToken ([hidden], [hidden]\\n[hidden]); renew the credentials");
  EXPECT_THAT(shown("AccessDenied", "no kms:Decrypt"),
              HasSubstr("(no kms:Decrypt); check the bucket's KMS key"));
  EXPECT_LT(shown("ExpiredToken", std::string(9000, '-')).size(), 500U);
  EXPECT_EQ(error_in({301, "x-amz-bucket-region: b\r\n", ""}, "a").what,
            "it answers 301; set --bucket-region b");
  EXPECT_EQ(error_in({503, "", ""}, "a").code, unavailable);
}

TEST(S3Responses, ABrokenConnectionIsNoRefusal) {
  for (const std::string code : {"IncompleteBody", "ClientDisconnect", "RequestTimeout", "BadDigest"}) {
    const Error error =
        error_in({400, "x-amz-bucket-region: b\r\n", "<Error><Code>" + code + "</Code></Error>"}, "a");
    EXPECT_EQ(error.code, unavailable) << code;
    EXPECT_THAT(error.what, testing::Not(HasSubstr("region")));
  }
}

TEST(S3Responses, TheRemedyForARolesKeyNamesItsSource) {
  for (const std::string code : {"ExpiredToken", "TokenRefreshRequired", "InvalidToken", "InvalidAccessKeyId",
                                 "SignatureDoesNotMatch"}) {
    const transport::HttpResponse response{403, "", "<Error><Code>" + code + "</Code></Error>"};
    EXPECT_THAT(error_in(response, "a", {}, "the source").what, HasSubstr("; check that the source gives"));
    EXPECT_EQ(says_key_expired(response), code == "ExpiredToken" || code == "TokenRefreshRequired");
  }
  EXPECT_FALSE(says_key_expired({200, "", "a message with <Code>ExpiredToken</Code>"}));
}

TEST(StsResponses, OnlyAWholeResponseHasAKey) {
  const std::string xml =
      R"(<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/">
  <AssumeRoleWithWebIdentityResult>
    <AssumedRoleUser><AssumedRoleId>other</AssumedRoleId></AssumedRoleUser>
    <Credentials>
      <SessionToken>
        t+/&#61;
      </SessionToken>
      <SecretAccessKey>s</SecretAccessKey><Expiration>2014-10-24T23:00:23Z</Expiration><AccessKeyId>ID</AccessKeyId>
    </Credentials>
  </AssumeRoleWithWebIdentityResult>
</AssumeRoleWithWebIdentityResponse>)";
  EXPECT_THAT(sts_key_in("\n<?xml version='1.0'?>" + xml), testing::FieldsAre("ID", "s", "t+/="));
  for (std::size_t size = 0; size < xml.size(); ++size) EXPECT_EQ(sts_key_in(xml.substr(0, size)).id, "");
  EXPECT_EQ(sts_key_in("<Credentials><AccessKeyId>ID</AccessKeyId></Credentials>").id, "");
}

TEST(StsResponses, AnErrorHasACodeAndAMessage) {
  EXPECT_THAT(sts_error_in("<ErrorResponse><Error><Type>Sender</Type><Code>AccessDenied</Code>"
                           "<Message>Not authorized</Message></Error></ErrorResponse>"),
              testing::FieldsAre("AccessDenied", "Not authorized"));
  for (const char* text : {"", "Forbidden", "<html><Code>1</Code></html>"})
    EXPECT_THAT(sts_error_in(text), testing::FieldsAre("", ""));
}

std::string location_of(const std::string& url, settings::Environment environment = {}) {
  environment.insert({{"AWS_ACCESS_KEY_ID", "id"}, {"AWS_SECRET_ACCESS_KEY", "secret"}});
  const auto read = read_settings(url, {}, environment);
  return read ? read->server.text() + " " + read->prefix : read.error().what;
}

TEST(BucketSettings, TheFlagForTheRegionOverridesTheVariable) {
  const auto read = read_settings("s3://acme", {"", "file", "", "eu-west-1"}, {{"AWS_REGION", "us-west-2"}});
  EXPECT_EQ(read.value().server.text(), "https://acme.s3.eu-west-1.amazonaws.com");
}

TEST(BucketSettings, AUrlNamesTheServerAndThePrefix) {
  EXPECT_EQ(location_of("s3://acme"), "https://acme.s3.us-east-1.amazonaws.com ");
  EXPECT_EQ(location_of("s3://a.b/c//d/", {{"AWS_REGION", "eu-west-1"}}),
            "https://s3.eu-west-1.amazonaws.com/a.b c/d/");
  EXPECT_EQ(location_of("s3://acme/c", {{"AWS_ENDPOINT_URL", "http://store:9000/"}}),
            "http://store:9000/acme c/");
  EXPECT_EQ(location_of("s3://acme", {{"AWS_REGION", "eusc-de-east-1"}}),
            "https://acme.s3.eusc-de-east-1.amazonaws.eu ");
  EXPECT_EQ(location_of("http://[::1]:3900/acme/c"), "http://[::1]:3900/acme c/");
  for (const char* url :
       {"acme", "s3://", "http://store", "https:///a", "s3://a/../b", "http://me:hidden@store/a"})
    EXPECT_THAT(location_of(url),
                testing::AllOf(HasSubstr("write s3://BUCKET"), testing::Not(HasSubstr("hidden"))));
}

}  // namespace
}  // namespace bellwether::bucket::client_test
