#include "api/native/message_pieces.hpp"

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "api/http/gzip.hpp"
#include "api/http/limits.hpp"
#include "api/http/request.hpp"
#include "api/http/schema_decoding.hpp"
#include "api/native/message_query.hpp"
#include "api/native/message_text.hpp"
#include "api/native/topics/topic_bodies.hpp"
#include "api/native/topics/topic_call.hpp"
#include "base/step_name.hpp"
#include "protocol/plain_json.hpp"
#include "service/topic_service.hpp"

namespace bellwether::http {
namespace {

// zlib keeps this much memory for one stream.
constexpr std::size_t compressor_bytes = 268 * bellwether::limits::kib;
// The offset, the time and the names of the fields make a message about this much longer.
constexpr std::size_t bytes_around_a_message = 64;
constexpr std::size_t bytes_of_an_offset = 12;
constexpr std::chrono::seconds idle_text_every{5};

std::size_t count_of(const Messages& messages) { return messages.count; }
std::size_t count_of(const LogMessages& messages) {
  std::size_t count = 0;
  for (const MessageRun& run : messages.runs) count += run.count;
  return count;
}

std::size_t bytes_of_body(const auto& messages) {
  std::size_t bytes = 0;
  for (const Bytes& piece : messages.body) bytes += piece.size();
  return bytes;
}

// This part of a stream moves to a worker with a large piece, and comes back with the text.
struct TextMaker {
  explicit TextMaker(const MessageQuery& query) : text(query.as_events, query.tail.from, query.selection) {}

  std::string pack(std::string plain, bool is_end = false) {
    if (!compressor || (plain.empty() && !is_end)) return plain;
    std::string packed = plain.empty() ? std::string() : compressor->add(plain);
    packed += is_end ? compressor->finish() : compressor->flush();
    return packed;
  }
  std::string make(const auto& piece) { return pack(text.of(piece)); }
  // A turn begins with its first decoded message, so the search advances however slow that one is.
  std::string decode_for_a_turn(const MessageSearch::Decode& decode) {
    std::optional<std::chrono::steady_clock::time_point> end;
    return pack(text.go_on(decode, [&end] {
      const auto now = std::chrono::steady_clock::now();
      if (!end) end = now + limits::search_decoding_turn;
      return now < *end;
    }));
  }

  StreamText text;
  std::unique_ptr<Compressor> compressor;
};

class MessagePieces final : public Pieces, public std::enable_shared_from_this<MessagePieces> {
 public:
  MessagePieces(Exchange& exchange, const MessageQuery& query, bool is_compressed)
      : exchange_(exchange), query_(query), is_compressed_(is_compressed), maker_(query) {
    if (is_compressed) maker_.compressor = std::make_unique<Compressor>();
  }

  // An EventSource never asks again after a 503. So one that comes while this node still joins gets the answer's head at once,
  // and its messages later.
  void begin() {
    auto joined = [this] {
      may_read_ = true;
      exchange_.wake();
    };
    may_read_ = !query_.as_events;
    if (query_.as_events) joining_ = exchange_.service().when_member(joined);
  }
  // Returns true while the head has to wait, because the node's first packet decides the status. A following client gets the head at
  // once, unless it names a topic, which may not exist.
  bool awaits_status() { return may_read_ && !fetch() && (is_finite() || query_.of_log); }
  // Returns the node's next packet if that is an error that gets a status, else null. A client that follows a named topic as events
  // gets a transient error as an event, so that an EventSource retries.
  const Packet* error() const {
    const auto* error = next_ ? std::get_if<ErrorAnswer>(&*next_) : nullptr;
    if (error == nullptr) return nullptr;
    const bool asks_again =
        query_.of_log && query_.as_events && !is_finite() && status_of(error->code) == 503;
    return asks_again ? nullptr : &*next_;
  }

  // The exchange wakes the same session as `on_more` would, and does so before the stream has started, too.
  void start(std::function<void()> /*on_more*/) override {}
  bool is_finite() const override { return !query_.tail.follow; }
  std::size_t kept_bytes() const override { return (is_compressed_ ? compressor_bytes : 0) + held_bytes_; }

  Piece take() override {
    while (made_.empty() && !is_ordered_ && may_read_) {
      if (const auto end = early_end()) return last_piece(*end);
      if (maker_.text.unfinished() != nullptr && !next_) {
        order_decoding();
        continue;
      }
      if (!fetch()) break;
      Packet packet = *std::exchange(next_, std::nullopt);
      if (auto* messages = std::get_if<Messages>(&packet)) {
        make(std::move(*messages));
      } else if (auto* of_topic = std::get_if<LogMessages>(&packet)) {
        make(std::move(*of_topic));
      } else if (const auto* place = std::get_if<ReadPlace>(&packet);
                 place != nullptr && place->end.empty()) {
        made_ = maker_.make(*place);
      } else {
        return last_piece(packet);
      }
    }
    keep_alive();
    if (!is_ordered_) held_bytes_ = made_.empty() ? 0 : stream_->held_bytes() + unfinished_bytes();
    return {.text = std::exchange(made_, {})};
  }

  Piece dismiss(const ErrorAnswer& why) override {
    return is_ordered_ || !made_.empty() ? Pieces::dismiss(why) : last_piece(why);
  }

 private:
  using Clock = std::chrono::steady_clock;

  // Returns the last position if the selection has ended before the node's stream.
  std::optional<ReadPlace> early_end() const {
    const StreamText& text = maker_.text;
    const bool has_searched_enough =
        query_.is_search() && text.scanned() > 0 &&
        (text.scanned() >= limits::searched_messages_max || Clock::now() - began_ >= limits::search_time_max);
    if (text.place().next.empty() || (!text.is_at_limit() && !has_searched_enough)) return std::nullopt;
    ReadPlace place = text.place();
    place.end = text.is_at_limit() ? "limit" : "scan-limit";
    return place;
  }

  // The node takes a stream for busy even if none of its messages has the key.
  void keep_alive() {
    if (!query_.selection.search.filters() || is_ordered_ || maker_.text.scanned() == 0 ||
        Clock::now() < idle_text_at_)
      return;
    idle_text_at_ = Clock::now() + idle_text_every;
    if (made_.empty()) made_ = maker_.pack(maker_.text.idle());
  }

  // Returns whether the node's next packet is there.
  bool fetch() {
    if (next_) return true;
    if (!stream_) {
      service::TopicService* topics = exchange_.service().logs();
      if (topics == nullptr) {
        next_ = service::not_joined_yet();
        return true;
      }
      const auto request = query_.of_log ? service::StreamRequest(*query_.of_log) : query_.tail;
      stream_ = topics->open_stream(request, exchange_.grant(), [this] { exchange_.wake(); });
    }
    stream_->limit_pieces(exchange_.output_share());
    next_ = stream_->take();
    return next_.has_value();
  }

  // Makes the text at once if that takes about a millisecond at most, and else orders it from a worker.
  template <typename SomeMessages>
  void make(SomeMessages messages) {
    const std::size_t bytes = bytes_of_body(messages);
    const std::size_t at_once_bytes_max = (is_compressed_ ? 1 : 2) * limits::worked_at_once_bytes_max;
    const std::size_t bytes_around =
        bytes_around_a_message + maker_.text.offsets_in_id() * bytes_of_an_offset;
    if (bytes + count_of(messages) * bytes_around <= at_once_bytes_max) {
      made_ = maker_.make(messages);
      return;
    }
    held_bytes_ = bytes;
    is_ordered_ = true;
    auto work = [maker = std::move(maker_), messages = std::move(messages)]() mutable {
      std::string text = maker.make(messages);
      return std::pair(std::move(maker), std::move(text));
    };
    // The workers call this only if the stream is not gone.
    auto keep = [this](std::pair<TextMaker, std::string> made) { take_back(std::move(made)); };
    auto is_gone = [weak = weak_from_this()] { return weak.expired(); };
    exchange_.service().workers().put_aside(std::move(work), keep, {.is_gone = is_gone});
  }

  std::size_t unfinished_bytes() const {
    const LogMessages* messages = maker_.text.unfinished();
    return messages != nullptr ? bytes_of_body(*messages) : 0;
  }

  // Has the registry's job go on with the messages that the search has to decode. A refusal ends the stream.
  void order_decoding() {
    held_bytes_ = unfinished_bytes();
    is_ordered_ = true;
    const auto turn = std::make_shared<std::pair<TextMaker, std::string>>(std::move(maker_), "");
    auto work = [turn](const MessageSearch::Decode& decode) {
      turn->second = turn->first.decode_for_a_turn(decode);
    };
    auto keep = [this, turn](std::optional<ErrorAnswer> refusal) {
      if (refusal) next_ = *std::move(refusal);
      take_back(std::move(*turn));
    };
    decoding_ = exchange_.decoding().with_decoder(query_.of_log.value().log, exchange_.grant(), work, keep);
  }

  void take_back(std::pair<TextMaker, std::string> made) {
    maker_ = std::move(made.first);
    made_ = std::move(made.second);
    is_ordered_ = false;
    exchange_.wake();
  }

  // Lines that broke off have no last chunk, so that nobody takes them for the whole. An event says it in words.
  Piece last_piece(const Packet& last) {
    std::string_view reason;
    if (const auto* end = std::get_if<End>(&last)) reason = end->reason;
    if (const auto* place = std::get_if<ReadPlace>(&last)) reason = place->end;
    if (const auto* error = std::get_if<ErrorAnswer>(&last))
      exchange_.service().on_refused(service::Service::Speaker::http, error->code);
    if (query_.as_events) return {.text = event_of(reason.empty() ? "error" : "end", last), .is_last = true};
    const bool is_whole = reason == "limit" || reason == "caught-up" || reason == "scan-limit";
    const std::string last_line = query_.is_search() ? maker_.text.end_of_search(reason) : "";
    // The compressor is freed here, since the budget does not count it during the last write.
    TextMaker maker = std::move(maker_);
    return {.text = maker.pack(is_whole ? last_line : json_of(last), is_whole),
            .is_last = true,
            .breaks_off = !is_whole};
  }

  Exchange& exchange_;
  const MessageQuery query_;
  const bool is_compressed_;
  TextMaker maker_;
  const Clock::time_point began_ = Clock::now();
  Clock::time_point idle_text_at_ = began_ + idle_text_every;
  bool may_read_ = false;
  bool is_ordered_ = false;
  std::optional<Packet> next_;
  std::string made_;
  // The size of the messages that a worker has, or of what the node has read ahead while a piece is written.
  std::size_t held_bytes_ = 0;
  // These three call back, so they are destroyed first.
  Subscription decoding_;
  Subscription joining_;
  std::unique_ptr<service::MessageStream> stream_;
};

using AskedMessages = std::variant<MessageQuery, Refusal>;

// The session has only seen that the token may read some log.
AskedMessages read_query_of(const Request& request, std::string_view topic, bool is_named,
                            std::uint64_t now_ms) {
  if (const auto why = service::refuse(request.grant, service::OfTopic{access::Right::view, topic}))
    return Refusal{403, *why};
  const std::string_view query = target_of(request).query;
  return is_named ? read_log_query(request, std::string(topic), query, now_ms)
                  : read_message_query(request, query, now_ms);
}

asio::awaitable<Response> stream_messages(AskedMessages asked, Manner& manner, Exchange& exchange) {
  if (const auto* refusal = std::get_if<Refusal>(&asked)) co_return response_of(*refusal);
  const auto& query = std::get<MessageQuery>(asked);
  // Events are never compressed: they have thousands of readers of a few bytes each.
  if (query.as_events) manner.gzip = false;
  if (!manner.takes_chunks) manner.keeps_alive = false;
  const auto pieces = std::make_shared<MessagePieces>(exchange, query, manner.gzip && manner.has_body);
  // HEAD reads no messages, but it has to wait for confirmation that the named topic exists.
  if (manner.has_body || query.of_log) pieces->begin();
  const StepName step = StepName::current();
  while (exchange.is_open() && pieces->awaits_status()) {
    co_await exchange.sleep();
    step.begin();
  }
  if (const Packet* error = pieces->error()) co_return response_of(*error);
  Response response;
  response.type = query.as_events ? "text/event-stream" : "application/x-ndjson";
  response.pieces = pieces;
  co_return response;
}

}  // namespace

asio::awaitable<Response> read_messages(Request request, Manner& manner, Exchange& exchange) {
  return stream_messages(read_query_of(request, messages_log_name, false, now_ms_at(exchange.service())),
                         manner, exchange);
}

asio::awaitable<Response> read_log_messages(Request request, Manner& manner, Exchange& exchange) {
  const auto topic = log_in_path(request);
  return stream_messages(topic ? read_query_of(request, *topic, true, now_ms_at(exchange.service()))
                               : AskedMessages(topic.error()),
                         manner, exchange);
}

}  // namespace bellwether::http
