// node/reading/tail_reader.hpp: whom a tail goes to.
// Threads: the I/O thread.
#pragma once

#include <cstddef>
#include <string>

#include "protocol/packets.hpp"

namespace bellwether::node {

class TailReader {
 public:
  virtual ~TailReader() = default;
  virtual bool is_full() const = 0;                   // it has to take what it got before it gets more
  virtual bool writes_text() const { return false; }  // of its own, of every message
  virtual std::size_t share() const = 0;              // bytes that may wait for it
  virtual void hold(std::size_t bytes) = 0;           // so many were read for it and are not handed to it yet
  virtual void add(const Packet& packet) = 0;
  // A reader of packets gets a long message as a line that was encoded on a worker, with the id of the reader's request.
  virtual std::string request_id() const { return {}; }
  virtual void add_line(Bytes) {}
  virtual void end(const Packet& packet) = 0;  // the last one
};

}  // namespace bellwether::node
