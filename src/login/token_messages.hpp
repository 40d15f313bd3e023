// login/token_messages.hpp: the requests to a provider's token and device endpoints, and their responses.
// Source:  RFC 6749, sections 2.3.1, 4.1.3, 5 and 6; RFC 7636, section 4.5; RFC 8628, section 3.
// Threads: no state.
#pragma once

#include <string>

#include "access/logins.hpp"
#include "login/providers.hpp"
#include "transport/http_response.hpp"

namespace bellwether::login {

struct TokenPost {
  std::string headers;
  std::string form;
};

// `secret` is empty for a public client.
TokenPost token_post(const access::Logins::TokenRequest& request, const DashboardClient& client,
                     const std::string& secret, bool is_secret_in_body);
// Returns true if the provider has handled the request for tokens, and has issued none (RFC 6749, section 5.2).
bool is_oauth_error(const transport::HttpResponse& response);
// Returns true if the provider has not recognised the client, and so has not used up the code.
bool refuses_client(const transport::HttpResponse& response);
// Errors: permission_denied if the provider refuses. A deferral continues a sentence that begins with the URL.
Result<access::Logins::Tokens> tokens_in(const transport::HttpResponse& response,
                                         const access::Logins::TokenRequest& request);
// Returns a clause such as "responds with the status 404".
std::string describe_status(const transport::HttpResponse& response);

}  // namespace bellwether::login
