// ctl/jobs/process_tree.hpp: everything that a command has started. Linux knows no single word for that:
//
//   process group         a shell gives each of its jobs a group of its own, and setsid(1) leaves any group
//   PR_SET_PDEATHSIG      reaches the child alone, and not what the child has started
//   cgroup                would be the exact word, but only root, or a user to whom systemd has delegated a part, may make one
//   PR_SET_CHILD_SUBREAPER  a process whose parent has died becomes a child of the nearest subreaper above it. So nobody gets away
//                         but by asking another program, such as at(1), docker or systemd-run, to start something
//
// So the guard is a subreaper, and finds the others by their parents' numbers.
// Source:  prctl(2), proc(5), cgroups(7), wait(2).
// Threads: no state.
#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

namespace bellwether::ctl {

struct Process {
  pid_t id = 0;
  std::string name;
};

std::vector<Process> processes_below(pid_t ancestor);

// Those of other users, as behind sudo, take no signal. Returns false if it found nobody, which is also so where /proc is missing or
// that of other processes, as in a container that was given its host's.
bool signal_all_below(pid_t ancestor, int signal);

}  // namespace bellwether::ctl
