// bucket/role_fetch.hpp: asks a role's source for a temporary key (OS15).
// Source:  AWS STS API Reference, "AssumeRoleWithWebIdentity"; Amazon EC2 User Guide, "Use the Instance Metadata Service".
// Errors:  each has the form "what has happened; what to do", names the source, and has neither a key nor a token.
// Threads: the one that runs the coroutine's executor.
#pragma once

#include <asio/awaitable.hpp>

#include "bucket/role_source.hpp"
#include "bucket/signer.hpp"

namespace bellwether::bucket {

// Each request has 5 s. The coroutine may be destroyed with its executor at any time.
asio::awaitable<Result<AccessKey>> fetch_role_key(RoleSource source);

}  // namespace bellwether::bucket
