// bucket/credentials_text.hpp: finds the access key in the files that AWS's console and command line write.
// Errors:  a message follows the file's name, and never repeats a value.
// Threads: any.
#pragma once

#include <string>
#include <string_view>

#include "base/result.hpp"
#include "bucket/signer.hpp"

namespace bellwether::bucket {

// Takes JSON, CSV, or lines NAME = VALUE. If the text has sections, `profile` names one. An empty `profile` stands for
// [default], or for the only section.
Result<AccessKey> parse_credentials(std::string_view whole, const std::string& profile);
// Fails if a field is missing, or cannot be sent in a header.
Result<AccessKey> checked_key(AccessKey key);

}  // namespace bellwether::bucket
