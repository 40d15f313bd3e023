// settings/credentials.hpp: the files that open a closed cluster: secrets and tokens. Flags name these files, so that neither
// stands in a list of processes or in a shell's history.
// Errors:  the message names the file and what is wrong in it, and never repeats what it holds.
// Threads: one.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "access/given_certificate.hpp"
#include "access/keyring.hpp"
#include "settings/flag.hpp"
#include "transport/credentials.hpp"

namespace bellwether::settings {

// Calls `use` with the file's text, and then erases that from memory. An error of `use` follows the file's name.
Result<void> with_file(const std::string& path, const std::function<Result<void>(std::string_view)>& use);
// Returns the file's text (base/file_text.hpp).
// Errors: the file cannot be read, or is larger. The message begins with its path.
Result<std::string> read_small_file(const std::string& path, std::size_t bytes_max);
// Returns the path that a flag names. `kind` is what the file should hold, which people may give instead of a path.
Result<std::string> path_from(std::string_view named, const std::string& kind);

// --secret FILE.
Reader into_keyring(std::shared_ptr<access::Keyring>& to);
Result<access::Keyring> read_keyring(const std::string& path);
// The chain and the key may have a file each.
Result<access::GivenCertificate> read_certificate(const std::vector<std::string>& paths);

// Returns what to tell a person about a secret file that every user of the machine can read, or an empty text. That is no
// error, since containers mount files in this way.
std::string warning_about_readers(const std::string& path);

// A JWT needs this file, and other tokens ignore it (LI14).
struct CaFile {
  std::string path = {};
  // If the path is empty, the error says that this flag or option gives one.
  std::string named_by;
};

// Each returns a function that gives the login which the file holds at the time of its call.
Result<transport::Credentials::Renewal> login_by_token_file(std::string_view path, const CaFile& ca);
Result<transport::Credentials::Renewal> login_by_secret_file(std::string_view path);

// Returns --ca, --token and --secret, for every program that talks to a cluster. Once they are read, the whole process
// logs in with what the file holds at the time of each login.
std::vector<Flag> login_flags();
bool has_login();  // whether one of them was read
// Reads their files again. A program that rarely logs in calls this regularly, so that it warns of an
// unusable file in time.
void check_login_files();
// Calls `read` for a file that has been read before, and passes its error to
// transport/credential_problems.hpp.
void read_again(const std::string& path, const std::function<Result<void>()>& read);
// Returns false for a pipe, whose contents can be read only once.
bool can_be_read_again(const std::string& path);
std::string name_of_machine();
// Returns the name by which nodes know a program that logs in with the secret itself: root@web1.
std::string user_and_host();

}  // namespace bellwether::settings
