// storage/files/disk.hpp: one file as the log sees it: bytes at positions, and a sync that makes them durable.
// Small on purpose, so that a test can put a disk in its place that fails, hangs or forgets what was not
// synced.
// Errors:  of the system, with the file's name in `what`. After a failed write or sync nothing in the file is
//          certain.
// Threads: read() may run at the same time as any other member; the others are called by one thread at a
//          time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include "base/result.hpp"

namespace bellwether::storage {

using Piece = std::span<const std::byte>;

class Disk {
 public:
  virtual ~Disk() = default;

  virtual const std::string& name() const = 0;  // for messages to a person
  virtual std::uint64_t size() const = 0;

  // The second in which the file was born: the low 32 bits of the Unix time, and 0 if the file system does not tell. It belongs to
  // the file, whatever name that gets. No program can set it, so a copy of the file has another one.
  virtual std::uint32_t birth_s() const { return 0; }

  // Fills `into` from `position` on; less only at the end of the file.
  virtual Result<std::size_t> read(std::uint64_t position, std::span<std::byte> into) = 0;

  // Lets the system begin to read these bytes into its cache, without waiting for them.
  virtual void prefetch(std::uint64_t /*position*/, std::uint64_t /*bytes*/) {}

  // Writes the pieces one behind the other. Durable after the next sync().
  virtual Result<void> write(std::uint64_t position, std::span<const Piece> pieces) = 0;

  // Makes an empty file one of so many bytes that read as zeros and have their blocks. Durable after sync().
  // A file that already has this size keeps its contents.
  virtual Result<void> reserve(std::uint64_t bytes) = 0;

  // Writes zeros down where reserve() only promised them, durably: later syncs of what is written there are
  // cheaper.
  virtual Result<void> write_zeros(std::uint64_t position, std::uint64_t bytes) = 0;

  // Makes the rest of the file read as zeros, as cheaply as possible. Durable after sync(). The range stays allocated,
  // but XFS frees its blocks and allocates new ones, so the call can fail on a full disk.
  virtual Result<void> clear_from(std::uint64_t position) = 0;

  virtual Result<void>
  sync() = 0;  // all that was written before is durable when it returns; never repeat a failed one

  // Sends what has been written to the device and waits for that, so that the next sync() is short. Nothing is
  // durable before that sync. An error counts as that of a write.
  virtual Result<void> write_back() { return {}; }

  // Gives back the memory in which the system keeps this file, but for what waits to be written: call sync() first. The next
  // reads come from the disk itself. They are slower, and show something else only where a sync failed before.
  virtual void drop_cached() {}
};

}  // namespace bellwether::storage
