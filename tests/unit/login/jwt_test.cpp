#include "login/jwt.hpp"

#include <gmock/gmock.h>

#include "signing.hpp"

namespace bellwether::login::jwt_test {
namespace {

using namespace signing;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

constexpr std::uint64_t exp_ms = 4'000'000'000'000;

class Jwt : public testing::Test {
 protected:
  Verdict verdict_on(const std::string& jwt) const {
    const LoginsFile file = parse_logins(Json{{"sso", entry}}.dump(), "/").value();
    const Trust trust = {{std::make_shared<const Provider>(file.providers[0]),
                          std::make_shared<const KeySet>(key_set_of(jwks))}};
    return check_jwt(trust, jwt, now_ms);
  }

  // Returns the name and the permissions, or the refusal.
  std::string outcome_of(const std::string& jwt) const {
    const Verdict verdict = verdict_on(jwt);
    if (const auto* login = std::get_if<Login>(&verdict))
      return login->grant->name() + " " + login->grant->rights();
    if (const auto* unknown = std::get_if<UnknownKey>(&verdict))
      return "after a fetch: " + unknown->refusal.what;
    return std::get<Error>(verdict).what;
  }

  std::string with_header(const std::string& changes, const SigningKey& key = rsa_key()) const {
    return outcome_of(key.sign(changed(header, changes), example_claims()));
  }
  std::string with_claims(const std::string& changes) const {
    return outcome_of(rsa_key().sign(header, changed(example_claims(), changes)));
  }
  void set_rules(const std::string& rules) { entry["rules"] = Json::parse(rules); }

  const std::string accepted = "sso:ada read=orders put=billing/";
  const Json header = {{"alg", "RS256"}, {"kid", "one"}};
  Json entry = example_entry();
  std::vector<Json> jwks = {rsa_key().jwk("one")};
  std::uint64_t now_ms = exp_ms - 1000;
};

TEST_F(Jwt, IsAcceptedWithEachListedAlgorithm) {
  const SigningKey ec_key = new_ec_key();
  jwks.push_back(ec_key.jwk("one"));
  for (const std::string alg : {"RS256", "RS384", "RS512", "PS256"})
    EXPECT_EQ(with_header(R"({"alg": ")" + alg + "\"}"), accepted) << alg;
  EXPECT_EQ(with_header(R"({"alg": "ES256"})", ec_key), accepted);
}

TEST_F(Jwt, IsRefusedWithAnyOtherAlgorithm) {
  for (const std::string alg : {"none", "None", "HS256", "PS384", "ES512", "rs256", ""})
    EXPECT_THAT(with_header(R"({"alg": ")" + alg + "\"}"),
                HasSubstr("alg is \"" + alg + "\", but only RS256"));
  EXPECT_THAT(with_header(R"({"alg": null})"), HasSubstr("alg is missing"));
}

TEST_F(Jwt, HasItsClientAsAudienceOnlyByChoiceAndWithoutAud) {
  const std::string of_cognito = R"({"aud": null, "client_id": "bellwether"})";
  EXPECT_THAT(with_claims(of_cognito), HasSubstr("client_id_as_audience"));
  entry["client_id_as_audience"] = true;
  EXPECT_EQ(with_claims(of_cognito), accepted);
  EXPECT_THAT(with_claims(R"({"aud": null, "client_id": "other"})"), HasSubstr(R"(client_id is "other")"));
  EXPECT_THAT(with_claims(R"({"aud": [], "client_id": "bellwether"})"), HasSubstr("aud is []"));
}

TEST_F(Jwt, OfEntraIsRefusedWithTheCause) {
  EXPECT_THAT(with_claims(R"({"groups": null, "_claim_names": {"groups": "src1"}})"),
              HasSubstr("groups is left out by the provider"));
  EXPECT_THAT(with_claims(R"({"iss": "other", "aud": "https://graph.microsoft.com"})"),
              HasSubstr("scope of your own application"));
}

TEST_F(Jwt, NeedsTheAlgorithmOfItsKey) {
  EXPECT_THAT(with_header(R"({"alg": "ES256"})"), HasSubstr("not that of its key"));
  jwks[0]["alg"] = "RS512";
  EXPECT_THAT(with_header("{}"), HasSubstr("not that of its key"));
  EXPECT_EQ(with_header(R"({"alg": "RS512"})"), accepted);
}

TEST_F(Jwt, IsRefusedIfAnyPartWasChanged) {
  const std::string jwt = rsa_key().sign(header, example_claims());
  const std::string forged = rsa_key().sign(header, changed(example_claims(), R"({"sub": "eve"})"));
  const std::string unsigned_part = forged.substr(0, forged.rfind('.'));
  EXPECT_EQ(outcome_of(unsigned_part + jwt.substr(jwt.rfind('.'))), "the JWT's signature is not valid");
  EXPECT_EQ(outcome_of(unsigned_part + "."), "the JWT's signature is not valid");
  for (std::size_t at = 0; at < jwt.size(); at += 7) {
    std::string other = jwt;
    other[at] = other[at] == 'A' || other[at] == 'B' ? 'w' : 'A';
    if (at + 1 < jwt.size()) {
      EXPECT_NE(outcome_of(other), accepted) << at;
    }
    EXPECT_NE(outcome_of(jwt.substr(0, at)), accepted) << at;
  }
  EXPECT_THAT(outcome_of(jwt + ".a.b"), HasSubstr("three parts"));
  EXPECT_THAT(outcome_of(jwt + "=="), HasSubstr("signature is not in base64url"));
}

// With leading zeros the two numbers keep their values, and cjose would accept them.
TEST_F(Jwt, NeedsASignatureOfTheExactSize) {
  const SigningKey key = new_ec_key();
  jwks = {key.jwk("one")};
  const std::string jwt = key.sign(changed(header, R"({"alg": "ES256"})"), example_claims());
  const std::string signed_part = jwt.substr(0, jwt.rfind('.') + 1);
  const std::string signature = from_base64url(jwt.substr(signed_part.size())).value();
  EXPECT_THAT(
      outcome_of(signed_part + base64url('\0' + signature.substr(0, 32) + '\0' + signature.substr(32))),
      HasSubstr("signature is not valid"));
  EXPECT_THAT(outcome_of(signed_part + base64url(std::string(64, '\0'))),
              HasSubstr("signature is not valid"));
}

TEST_F(Jwt, CannotBringItsOwnKey) {
  const SigningKey own = new_ec_key();
  jwks = {new_ec_key().jwk("one")};
  const Json bringing = {
      {"alg", "ES256"}, {"kid", "one"}, {"jwk", own.jwk("one")}, {"jku", "https://example.com"}};
  EXPECT_EQ(outcome_of(own.sign(bringing, example_claims())), "the JWT's signature is not valid");
}

TEST_F(Jwt, IsRefusedWithCritButNotForItsTypeOrAge) {
  EXPECT_THAT(with_header(R"({"crit": ["exp"]})"), HasSubstr(R"(crit is ["exp"])"));
  EXPECT_EQ(with_header(R"({"typ": "at+jwt", "x5t": "a"})"), accepted);
  EXPECT_EQ(with_claims(R"({"iat": 9000000000})"), accepted);
}

TEST_F(Jwt, IsRefusedIfItReportsALogout) {
  EXPECT_THAT(with_claims(R"({"events": {"logout": {}}})"), HasSubstr("reports an event"));
  EXPECT_THAT(with_header(R"({"typ": "logout+jwt"})"), HasSubstr("reports an event"));
  EXPECT_THAT(with_header(R"({"typ": "application/secevent+JWT"})"), HasSubstr("reports an event"));
}

TEST_F(Jwt, SelectsItsKeyByKid) {
  EXPECT_THAT(with_header(R"({"kid": "two"})"), HasSubstr(R"(after a fetch: the JWT's kid is "two")"));
  EXPECT_THAT(with_header(R"({"kid": 1})"), HasSubstr("kid is 1, not a string"));
  EXPECT_EQ(with_header(R"({"kid": null})"), accepted);
  jwks.push_back(new_ec_key().jwk("two"));
  EXPECT_THAT(with_header(R"({"kid": null})"), HasSubstr("no kid, but its issuer has several keys"));
}

TEST_F(Jwt, WithoutKidAsksForAFetchIfItsSignatureIsWrong) {
  jwks = {new_ec_key().jwk("")};
  EXPECT_EQ(with_header(R"({"kid": null, "alg": "ES256"})", new_ec_key()),
            "after a fetch: the JWT's signature is not valid");
}

TEST_F(Jwt, NeedsExactlyTheIssuer) {
  for (const std::string iss : {R"("https://id.example.com/")", R"("https://ID.example.com")",
                                R"("https://id")", R"(["https://id.example.com"])"})
    EXPECT_THAT(with_claims(R"({"iss": )" + iss + "}"), HasSubstr("iss is " + iss));
  EXPECT_THAT(with_claims(R"({"iss": null})"), AllOf(HasSubstr("iss is missing"), Not(HasSubstr("example"))));
}

TEST_F(Jwt, IsNotCheckedWithTheKeysOfAnotherProvider) {
  const Json other = changed(entry, R"({"issuer": "https://other.example.com"})");
  const LoginsFile file = parse_logins(Json{{"a", other}, {"b", entry}}.dump(), "/").value();
  const Trust trust = {
      {std::make_shared<const Provider>(file.providers[0]), std::make_shared<const KeySet>(key_set_of(jwks))},
      {std::make_shared<const Provider>(file.providers[1])}};
  EXPECT_EQ(std::get<UnknownKey>(check_jwt(trust, rsa_key().sign(header, example_claims()), now_ms)).label,
            "b");
}

TEST_F(Jwt, NeedsOneOfTheAudiences) {
  EXPECT_EQ(with_claims(R"({"aud": ["account", "bellwether"]})"), accepted);
  EXPECT_EQ(with_claims(R"({"aud": "account"})"),
            R"(the JWT's aud is "account", but sso expects one of ["bellwether"])");
  for (const std::string aud :
       {"null", "[]", R"("bellwether2")", R"({"a": "bellwether"})", R"([["bellwether"]])"})
    EXPECT_THAT(with_claims(R"({"aud": )" + aud + "}"), HasSubstr("aud is"));
}

TEST_F(Jwt, EndsAtItsExpiryPlusTheLeeway) {
  const std::string jwt = rsa_key().sign(header, example_claims());
  now_ms = exp_ms + 59'999;
  EXPECT_EQ(std::get<Login>(verdict_on(jwt)).grant->ends_ms(), exp_ms + 60'000);
  ++now_ms;
  EXPECT_EQ(outcome_of(jwt), "the JWT has expired: its exp is 2096-10-02T07:06:40.000Z");
  EXPECT_EQ(std::get<Error>(verdict_on(jwt)).code, std::errc::timed_out);
}

TEST_F(Jwt, NeedsANumberAsItsExpiry) {
  EXPECT_THAT(with_claims(R"({"exp": null})"), HasSubstr("exp is missing, not a number"));
  EXPECT_THAT(with_claims(R"({"exp": "4000000000"})"), HasSubstr("not a number"));
  EXPECT_THAT(with_claims(R"({"exp": -1})"), HasSubstr("has expired"));
  EXPECT_EQ(with_claims(R"({"exp": 4000000000.5})"), accepted);
  EXPECT_EQ(with_claims(R"({"exp": 1e300})"), accepted);
  EXPECT_THAT(outcome_of(rsa_key().sign_texts(header.dump(), R"({"exp": 1e999})")),
              HasSubstr("not valid JSON"));
}

TEST_F(Jwt, BeginsAtNbfMinusTheLeeway) {
  EXPECT_EQ(with_claims(R"({"nbf": 4000000059})"), accepted);
  EXPECT_THAT(with_claims(R"({"nbf": 4000000060})"), HasSubstr("not valid yet"));
  EXPECT_THAT(with_claims(R"({"nbf": "soon"})"), HasSubstr("not a number"));
}

TEST_F(Jwt, IsRefusedIfItsJsonIsAmbiguousOrTooDeep) {
  const std::string claims = example_claims().dump();
  EXPECT_THAT(outcome_of(rsa_key().sign_texts(R"({"alg":"none","kid":"one","alg":"RS256"})", claims)),
              HasSubstr("header repeats the field \"alg\""));
  EXPECT_THAT(outcome_of(rsa_key().sign_texts(header.dump(), R"({"s\u0075b":"eve",)" + claims.substr(1))),
              HasSubstr("payload repeats the field \"sub\""));
  EXPECT_THAT(outcome_of(rsa_key().sign_texts(header.dump(), claims + '\0' + "{}")), HasSubstr("UTF-8"));
  EXPECT_THAT(outcome_of(rsa_key().sign_texts(header.dump(), "{\"a\":\"\xff\"," + claims.substr(1))),
              HasSubstr("not valid JSON"));
  EXPECT_THAT(outcome_of(rsa_key().sign_texts(header.dump(), "[]")), HasSubstr("not a JSON object"));
  EXPECT_THAT(with_claims(R"({"a": )" + std::string(20, '[') + std::string(20, ']') + "}"),
              HasSubstr("too deeply"));
}

TEST_F(Jwt, GetsThePermissionsOfAllMatchingRules) {
  set_rules(
      R"([{"if": {"groups": "billing"}, "allow": "read=a get=b"}, {"if": {"groups": "root"}, "allow": "all"},
                {"if": {"sub": "ada"}, "allow": "get=b  append=c"}])");
  EXPECT_EQ(with_claims("{}"), "sso:ada read=a get=b append=c");
}

TEST_F(Jwt, IsRefusedWithoutAMatchingRule) {
  EXPECT_EQ(with_claims(R"({"groups": ["billing-2"]})"),
            R"(no rule matches the JWT of sso:ada: groups is ["billing-2"])"
            " (bellwetherctl tokens FILE shows all claims of a JWT)");
  EXPECT_THAT(with_claims(R"({"groups": null})"), HasSubstr("groups is missing"));
  EXPECT_THAT(with_claims(R"({"groups": "staff billing"})"), HasSubstr("no rule matches"));
  set_rules(R"([{"if": {"sub": "ada"}, "allow": ""}])");
  EXPECT_EQ(with_claims("{}"), "sso:ada ");
}

TEST_F(Jwt, MatchesARuleOnlyWithEachOfItsClaims) {
  set_rules(R"([{"if": {"/kubernetes.io/namespace": "shop", "admin": true, "level": 3}, "allow": "all"}])");
  const Json all = Json::parse(R"({"kubernetes.io": {"namespace": "shop"}, "admin": true, "level": 3})");
  EXPECT_EQ(with_claims(all.dump()), "sso:ada all");
  for (const char* wrong :
       {R"({"admin": "true"})", R"({"admin": 1})", R"({"level": "3"})", R"({"kubernetes.io": "shop"})",
        R"({"kubernetes.io": ["shop"]})", R"({"kubernetes.io": {"namespace": "shop2"}})"})
    EXPECT_THAT(with_claims(changed(all, wrong).dump()), HasSubstr("no rule matches")) << wrong;
}

TEST_F(Jwt, HasItsScopesSplitAtBlanks) {
  set_rules(R"([{"if": {"scope": "a"}, "allow": "get"}, {"if": {"scp": "b"}, "allow": "read"}])");
  EXPECT_EQ(with_claims(R"({"scope": "openid a", "scp": "b c"})"), "sso:ada get read");
  EXPECT_THAT(with_claims(R"({"scope": "ab", "scp": "a"})"), HasSubstr("no rule matches"));
}

TEST_F(Jwt, CountsOnlyAVerifiedEmail) {
  for (const std::string claim : {"email", "/email"}) {
    entry = changed(example_entry(),
                    R"({"rules": [{"if": {")" + claim + R"(": "ada@example.com"}, "allow": "all"}]})");
    EXPECT_EQ(with_claims(R"({"email": "ada@example.com", "email_verified": true})"), "sso:ada all");
    for (const std::string verified : {"false", "null", R"("false")"}) {
      EXPECT_THAT(with_claims(R"({"email": "ada@example.com", "email_verified": )" + verified + "}"),
                  HasSubstr("email_verified is not true"));
    }
  }
  entry = changed(example_entry(), R"({"name": "email"})");
  EXPECT_THAT(with_claims(R"({"email": "ada@example.com"})"),
              HasSubstr("names no client: its email does not count"));
  EXPECT_THAT(with_claims(R"({"email": "ada@example.com", "email_verified": true})"),
              HasSubstr("sso:ada@example.com read"));
}

TEST_F(Jwt, IsRefusedIfItsPermissionsExceedTheLimit) {
  entry["rules"] = Json::array();
  for (const char letter : {'a', 'b'})
    entry["rules"].push_back({{"if", {{"sub", "ada"}}}, {"allow", "get=" + std::string(2100, letter)}});
  EXPECT_THAT(with_claims("{}"), HasSubstr("more than 4096 bytes"));
}

TEST_F(Jwt, NeedsAStringAsItsName) {
  for (const std::string sub : {"null", "\"\"", "7", R"(["ada"])"})
    EXPECT_THAT(with_claims(R"({"sub": )" + sub + "}"), HasSubstr("names no client: its sub is"));
  EXPECT_THAT(with_claims(R"({"sub": "a b\u0000"})"), HasSubstr("sso:a%20b%00 read"));
}

TEST_F(Jwt, ValuesAreShortenedAndEscapedInARefusal) {
  const std::string jwt = rsa_key().sign(header, example_claims());
  EXPECT_THAT(with_claims(R"({"iss": "a\n\u001b[2J\u202e\u007f"})"),
              HasSubstr(R"(iss is "a\n\u001b[2J\u202e\u007f")"));
  EXPECT_THAT(with_claims(R"({"iss": ")" + jwt + "\"}"), HasSubstr(R"(iss is "eyJ...")"));
  EXPECT_LT(with_claims(R"({"iss": ")" + std::string(5000, 'a') + "\"}").size(), 250U);
}

}  // namespace
}  // namespace bellwether::login::jwt_test
