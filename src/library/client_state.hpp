// library/client_state.hpp: the state of a Client. Its calls are defined in one file for each subject.
// Threads: any; the members are set once.
#pragma once

#include <memory>
#include <utility>

#include "bellwether/client.hpp"
#include "client/command_sender.hpp"
#include "library/appends.hpp"
#include "library/runtime.hpp"

namespace bellwether {

class Client::State {
 public:
  // The sender's connections belong to the client's thread, so they are closed there.
  ~State() {
    runtime->post([last = std::move(commands)] {});
  }

  bool is_inherited() const { return runtime->is_inherited(); }

  std::shared_ptr<library::Runtime> runtime;
  std::shared_ptr<library::Appends> appends;
  std::shared_ptr<client::CommandSender> commands;
};

}  // namespace bellwether
