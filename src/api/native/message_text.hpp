// api/native/message_text.hpp: messages as lines of JSON or as server-sent events.
// Threads: none, values.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/message_search.hpp"
#include "protocol/packets.hpp"
#include "protocol/plain_json.hpp"
#include "protocol/topic_message.hpp"

namespace bellwether::http {

// A line each, with its line break.
std::string lines_of(const Messages& messages);

// An event each; a comment, which keeps the connection alive, where there is none. The id is the message's offset.
std::string events_of(const Messages& messages);

// Says which of the messages that the node reads are sent, and how much of each.
struct Selection {
  MessageSearch search = {};
  // The node stops at these offsets too, but only after a whole batch.
  std::vector<Offset> before = {};
  std::optional<std::uint64_t> limit = {};
  std::optional<std::uint64_t> value_bytes = {};
};

// What a reader of one stream gets for each piece, also for an empty one, which comes while there is nothing new: programs on
// the way close a connection on which nothing moves. Events get a comment. Lines have none, and programs that parse each line
// would stumble over an empty one; so the next line begins with a blank more, which JSON allows.
// To a reader of events that has named no offset, an empty first piece names the one before it: a browser that connects again
// goes on there. In front of message 0 that is -1.
class StreamText {
 public:
  StreamText(bool as_events, const ReadFrom& from, Selection selection = {})
      : selection_(std::move(selection)),
        as_events_(as_events),
        names_place_(as_events && from.kind != ReadFrom::Kind::offset) {}
  std::string of(const Messages& messages);
  // The stream of a named log begins with a place, and has one in the stead of an empty piece. The id of its events is all that
  // another member needs to go on: the last offset of each part that is read, and the log's id, as in 17,4,-1@7.
  std::string of(const ReadPlace& place);
  // The text ends before the first message that the search has to decode. The rest then waits for go_on().
  std::string of(const LogMessages& messages);
  // Returns the messages of which a part waits for go_on(), or null. They have to be finished before anything else is added.
  const LogMessages* unfinished() const { return unfinished_ ? &*unfinished_ : nullptr; }
  // Returns the text of further messages. It asks `may_decode` before each one that needs decoding, and stops at the first no.
  std::string go_on(const MessageSearch::Decode& decode, const std::function<bool()>& may_decode);
  // Returns how many offsets the id of an event has beside its own.
  std::size_t offsets_in_id() const { return as_events_ ? place_.next.size() : 0; }
  // Returns the text that keeps a topic's stream alive while no message is sent.
  std::string idle();
  bool is_at_limit() const { return selection_.limit && selected_ >= *selection_.limit; }
  std::uint64_t scanned() const { return scanned_; }
  const ReadPlace& place() const { return place_; }
  // Returns the last line of a search by key, which tells where to continue.
  std::string end_of_search(std::string_view reason) const;

 private:
  bool is_beyond_selection(const Stamp& stamp) const;
  std::size_t position_of(const Stamp& stamp) const { return place_.next.size() == 1 ? 0 : stamp.part; }
  void move_past(const Stamp& stamp);
  void add_message(std::string& text, MessageLines& lines, const Stamp& stamp, const LogMessage& message);
  std::string id_line() const;
  std::string blank();

  Selection selection_;
  std::uint64_t scanned_ = 0;
  std::uint64_t selected_ = 0;
  bool as_events_;
  bool names_place_;        // in the next piece
  std::size_t blanks_ = 0;  // in front of the next line
  ReadPlace place_;
  std::optional<LogMessages> unfinished_;
  // So many messages of `unfinished_` have been dealt with.
  std::size_t finished_count_ = 0;
};

// What a browser hears under a name of its own.
std::string event_of(const char* name, const Packet& packet);

}  // namespace bellwether::http
