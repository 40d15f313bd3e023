#include "state/state_pieces.hpp"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "protocol/entry_fields.hpp"
#include "state/state_encoding.hpp"
#include "state/store_encoding.hpp"

namespace bellwether::state {
namespace {

// Appends each chunk to the unread end of the previous chunk, so that a field that spans two chunks is contiguous.
class PieceWindow : public FieldReader::Source {
 public:
  explicit PieceWindow(Pieces pieces) : pieces_(std::move(pieces)) {}

  std::span<const std::byte> extend(std::size_t unread, std::size_t wanted) override {
    window_.erase(0, window_.size() - unread);
    while (window_.size() < wanted && !error_) {
      auto piece = pieces_();
      if (!piece) error_ = std::move(piece.error());
      if (!piece || piece->empty()) break;
      window_ += piece->text();
    }
    return std::as_bytes(std::span(window_));
  }

  const std::optional<Error>& error() const { return error_; }

 private:
  Pieces pieces_;
  std::string window_;
  std::optional<Error> error_;
};

}  // namespace

std::function<Pieces()> encode_in_pieces(const State& state) {
  const auto store = state.has_store() ? std::optional(state.store()) : std::nullopt;
  return [tables = Bytes::of(encode_tables(state)), store]() -> Pieces {
    const auto encoder = store ? std::make_shared<StoreEncoder>(*store) : nullptr;
    return [first = tables, encoder]() mutable -> Result<Bytes> {
      if (!first.empty() || !encoder) return std::exchange(first, {});
      return Bytes::of(encoder->next());
    };
  };
}

Result<State> decode_pieces(Pieces pieces, std::uint64_t bytes, ProducerLimits limits) {
  PieceWindow window(std::move(pieces));
  FieldReader in(window, bytes);
  auto state = decode_state(in, limits);
  if (window.error()) return std::unexpected(*window.error());
  return state;
}

}  // namespace bellwether::state
