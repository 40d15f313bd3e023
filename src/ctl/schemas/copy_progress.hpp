// ctl/schemas/copy_progress.hpp: shows the progress of work on schemas, and stops that work after a caught signal.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "ctl/progress_line.hpp"
#include "ctl/schemas/registry_contents.hpp"
#include "ctl/terminal.hpp"

namespace bellwether::ctl {

// The line on the terminal disappears with the returned function.
inline CopyProgress progress_on_terminal(std::string what) {
  return [line = std::make_shared<ProgressLine>(std::move(what))](double share) {
    line->show(share);
    return !is_interrupted();
  };
}

}  // namespace bellwether::ctl
