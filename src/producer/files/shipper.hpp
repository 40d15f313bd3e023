// producer/files/shipper.hpp: ships the lines of files exactly once, whatever is killed meanwhile.
//
//     read a batch -> sync its file -> write the state with it -> send it -> get the response -> drop it from the state
//
// After a kill the state has every batch that may have been sent. The cluster says which number it expects next: the batches
// in front of that number are stored, and those from it on are read again and sent under the same numbers. So it does not
// matter whether the former process had sent them, or whether a packet of it still arrives.
//
// Errors:  while the state cannot be written, nothing is sent. What cannot be continued without losing or doubling lines is an
//          error with what to do.
// Threads: one. No clock, no thread, and I/O only through the interfaces.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "client/appender.hpp"
#include "producer/files/catalogue.hpp"
#include "producer/files/file_syncer.hpp"
#include "producer/files/group_reader.hpp"
#include "producer/files/state.hpp"
#include "producer/files/state_writer.hpp"

namespace bellwether::producer::files {

// The way to the cluster: what client::Appender does for callers with on_registered.
class Outlet {
 public:
  virtual ~Outlet() = default;
  virtual void send(client::PendingGroup group) = 0;
  virtual void go_on(ProducerId producer) = 0;
  virtual void register_anew() = 0;
};

struct ShipperOptions {
  Catalogue::Options files;
  std::optional<std::uint64_t> lines_max;  // stop behind so many
  // This program logs in under a name. The producer that it goes on with may be of the time before it did, and is unknown to a
  // closed cluster then (consensus.md P9). So it gets another one as soon as nothing is in doubt.
  bool has_name = false;
  // If this is set, each message begins with this name and the path of its log.
  std::optional<std::string> machine;
  // The machine's name and the path of a log select the log's first partition.
  std::string host;
  // Each message gets this key, unless it is empty.
  std::string key;
  GroupReader::Limits limits{256 * 1024, client::message_bytes_max};
  std::size_t groups_max = 128;  // without an answer; the cluster remembers 1024 of a producer
  std::size_t bytes_max = std::size_t{16} * 1024 * 1024;  // of these batches, unless a single one is larger
};

class Shipper {
 public:
  Shipper(FileSystem& files, StateStore& store, Outlet& outlet, ShipperOptions options, State state,
          Catalogue::Say say);

  void on_registered(const client::Registration& registration) { registration_ = registration; }
  // The oldest batch in flight is stored. `partition` is nullopt if the cluster has forgotten where.
  void on_acknowledged(std::optional<std::uint32_t> partition);
  // Reads the files up to their present sizes, and then stops reading.
  void drain(TimePoint now);
  void stop_reading() { is_stopping_ = true; }
  // Leaves the state in the format that older releases read. This is the last call.
  void close();

  void look(TimePoint now);
  // Reads, writes the state and sends, as far as there is room. Returns whether it got anywhere.
  // Errors: shipping cannot go on.
  Result<bool> work(TimePoint now);

  bool is_at_end() const { return is_stopping_ || lines_left_ == 0; }  // nothing more will be read
  bool has_unsent() const { return unsent_ > 0; }
  // Every whole line that the last look saw is stored.
  bool has_shipped_all() const {
    return is_ready_ && groups_.empty() && !registration_ && !is_held_up_ && !catalogue_.has_undecided();
  }
  Catalogue& catalogue() { return catalogue_; }

 private:
  struct Group {
    GroupRecord record;
    Bytes messages;  // empty once they are sent, and after a restart until they are read again
    bool is_sent = false;
    bool may_be_stored = false;
    // The path of the batch's log, and the hash with which the batch was sent.
    std::string log{};
    std::optional<std::uint32_t> hash{};
  };

  Result<bool> settle_registration();
  Sequence first_unanswered() const;  // batch, or else the next one
  Result<void> drop_stored_groups();
  enum class Found { all, not_all, not_yet };
  Found read_groups_again();
  Found read_again(Group& group, Followed* file);
  bool read_files(TimePoint now);
  bool read_from(Log& log, TimePoint now);
  bool may_decompress(const Followed& each);
  bool take_piece(Followed& each, TimePoint now);
  void on_unreadable(Followed& each, const Error& error);
  bool has_room() const;
  bool is_drained();
  bool awaits_partition(const std::string& log) const;
  std::optional<std::uint32_t> hash_for(const std::string& log) const;
  bool save();
  void send_saved();
  State progress() const;
  void forget_partitions();

  Outlet& outlet_;
  ShipperOptions options_;
  Catalogue::Say say_;
  Catalogue catalogue_;
  FileSyncer syncer_;
  GroupReader reader_;

  std::string destination_;
  std::string cluster_;
  ProducerId producer_ = no_producer;
  Sequence next_ = 1;
  std::optional<client::Registration> registration_;  // not settled yet
  std::deque<Group> groups_;  // without an answer, from the oldest; the unsent ones are the last
  std::size_t unsent_ = 0;
  std::size_t bytes_ = 0;
  std::uint64_t lines_left_;
  // The last look has left these logs unsettled, or with bytes to read. The others cost a turn nothing.
  std::map<std::string_view, Log*> due_logs_;
  bool has_unsettled_log_ = false;
  // The space for batches ran out before this log file was read, so it has the next turn.
  std::string next_log_;
  // These name the gzip file that was read last.
  std::string decompressed_log_;
  std::uint32_t decompressed_key_ = 0;
  std::map<std::string, std::uint32_t> partitions_;
  StateWriter writer_;

  // The producer may be of the time before this program had a name. It gets another one before more is read.
  bool may_lack_name_ = false;
  bool is_ready_ = false;    // the cluster knows the producer, and the state says which one it is
  bool is_unsaved_ = false;  // something has to be in the state before anything else is sent
  bool is_stopping_ = false;
  bool is_draining_ = false;
  // The last reading has left lines behind that only have to wait for some seconds.
  bool is_held_up_ = false;
  std::size_t saved_groups_ = 0;  // in the state that is written
  std::optional<TimePoint> saved_at_;
  std::string save_problem_;
};

}  // namespace bellwether::producer::files
