// node/reading/tail_reader.hpp: whom a tail goes to.
// Threads: the I/O thread.
#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "node/reading/message_forms.hpp"
#include "protocol/packets.hpp"

namespace bellwether::node {

class TailReader {
 public:
  virtual ~TailReader() = default;
  virtual bool is_full() const = 0;                   // it has to take what it got before it gets more
  virtual bool writes_text() const { return false; }  // of its own, of every message
  virtual MessageForms forms() const { return MessageForms::mixed; }
  virtual std::size_t share() const = 0;     // bytes that may wait for it
  virtual void hold(std::size_t bytes) = 0;  // so many were read for it and are not handed to it yet
  virtual void add(Packet&& packet) = 0;
  // A reader of packets gets a long message as a line that was encoded on a worker, with the id of the reader's request.
  virtual std::string request_id() const { return {}; }
  virtual void add_line(Bytes) {}
  virtual void end(const Packet& packet) = 0;  // the last one

  // Gives the session a turn. A reader calls it if is_full() has ended for a reason of its own.
  std::function<void()> on_room;
};

}  // namespace bellwether::node
