// ctl/access/access_options.hpp: the commands about who may do what in a secured cluster, and their flags.
#pragma once

#include "ctl/options.hpp"
#include "settings/command_line.hpp"

namespace bellwether::ctl {

settings::Command define_secret(Options& options);
settings::Command define_token(Options& options);
settings::Command define_certificate(Options& options);
settings::Command define_authority(Options& options);
settings::Command define_tokens(Options& options);
settings::Command define_revoke(Options& options);
settings::Command define_login(Options& options);
settings::Command define_logout(Options& options);
settings::Command define_proxy(Options& options);

}  // namespace bellwether::ctl
