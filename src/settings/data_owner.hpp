// settings/data_owner.hpp: which user a data directory belongs to. A node's files are private, so those that
// another user creates there keep the node from starting.
// Threads: any.
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <optional>
#include <string>

#include "base/result.hpp"

namespace bellwether::settings {

struct FileOwner {
  uid_t user = 0;
  gid_t group = 0;
};

// Returns the number of a user without a name.
std::string user_name(uid_t user);

// Returns nullopt if the path cannot be examined.
std::optional<FileOwner> owner_of(const std::filesystem::path& path);

// Returns the user other than root who owns the node's files, if there is one. The directory itself often
// has another owner, because it is a volume or a bind mount.
std::optional<FileOwner> owner_of_data(const std::filesystem::path& directory);

// Fails, with advice, if this process would leave files that the directory's own node could not open.
Result<void> check_data_owner(const std::filesystem::path& directory);

// Adds the cause and the remedy to a message that says "Permission denied". Returns other messages unchanged.
std::string with_permission_advice(const std::string& message, const std::filesystem::path& directory);

}  // namespace bellwether::settings
