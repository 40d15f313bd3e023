// ctl/backup/backup_options.hpp: the flags of backup, check and restore.
#pragma once

#include "ctl/options.hpp"
#include "settings/command_line.hpp"

namespace bellwether::ctl {

settings::Command define_backup(Options& options);
settings::Command define_check(Options& options);
settings::Command define_restore(Options& options);

}  // namespace bellwether::ctl
