#include "api/consul/answer.hpp"

#include <memory>

#include "api/consul/indenter.hpp"
#include "api/consul/json_text.hpp"
#include "api/http/pieces.hpp"
#include "base/step_name.hpp"
#include "service/store_service.hpp"

namespace bellwether::consul {
namespace {

constexpr std::string_view json_type = "application/json";

class WorkedPieces : public http::Pieces, public std::enable_shared_from_this<WorkedPieces> {
 public:
  WorkedPieces(service::Service& service, Answer& answer, bool is_pretty)
      : service_(service),
        source_(std::move(answer.source)),
        kept_bytes_(answer.kept_bytes),
        maker_(std::make_shared<Maker>(std::move(answer.piece), std::move(answer.rest))) {
    if (is_pretty) maker_->indenter.emplace();
  }

  std::size_t kept_bytes() const override { return kept_bytes_; }
  bool is_finite() const override { return true; }
  void start(std::function<void()> on_more) override { on_more_ = std::move(on_more); }

  Piece take() override {
    name_.begin();
    const service::StoreService* store = service_.store();
    if (source_ && store != nullptr && store->is_too_old(*source_)) return {.text = {}, .breaks_off = true};
    if (!is_ordered_) order();
    if (!made_) return {};
    is_ordered_ = false;
    return *std::exchange(made_, std::nullopt);
  }

 private:
  // This part belongs to a worker while a piece is ordered.
  struct Maker {
    consul::Piece piece;
    Fill rest;
    std::optional<Indenter> indenter = {};

    Piece make() {
      const bool is_last = !piece.is_full() && !rest(piece);
      std::string text = std::exchange(piece.text, {});
      return {indenter ? indenter->indented(text) : std::move(text), is_last};
    }
  };

  void order() {
    const auto weak = weak_from_this();
    auto keep = [weak](Piece piece) {
      const auto self = weak.lock();
      if (!self) return;
      self->made_ = std::move(piece);
      if (self->is_ordered_) self->on_more_();
    };
    service_.workers().put_aside([maker = maker_] { return maker->make(); }, std::move(keep),
                                 {.is_gone = [weak] { return weak.expired(); }});
    // This is set last, because `on_more_` must not be called within take().
    is_ordered_ = true;
  }

  service::Service& service_;
  const std::optional<state::Store> source_;
  const std::size_t kept_bytes_;
  const StepName name_ = StepName::current();
  const std::shared_ptr<Maker> maker_;
  std::function<void()> on_more_;
  bool is_ordered_ = false;
  std::optional<Piece> made_;
};

}  // namespace

void Piece::add(std::string_view json) {
  if (std::exchange(has_items_, true)) text += ',';
  text += json;
}

void Piece::add(std::string_view name, std::string_view json) {
  add(json_string(name));
  text.append(":").append(json);
}

Answer long_answer(std::string front, Fill fill, std::string behind, std::string_view type) {
  Answer answer(http::Response{.status = 200, .type = std::string(type), .body = {}, .allowed = {}});
  answer.piece.text = std::move(front);
  auto rest = [fill = std::move(fill), behind = std::move(behind)](Piece& piece) {
    if (fill(piece)) return true;
    piece.text += behind;
    return false;
  };
  if (rest(answer.piece)) {
    answer.rest = std::move(rest);
  } else {
    answer.response.body = std::move(answer.piece.text);
  }
  return answer;
}

Reply reply_to(service::Service& service, bool is_pretty, http::FrontEnd::OnResponse done) {
  return [&service, is_pretty, done = std::move(done)](Answer answer) {
    const bool indents = is_pretty && answer.response.type == json_type;
    if (answer.rest) answer.response.pieces = std::make_shared<WorkedPieces>(service, answer, indents);
    if (answer.response.pieces || !indents) return done(std::move(answer.response));
    const Cost cost{.bytes = answer.response.body.size()};
    auto indent = [response = std::move(answer.response)]() mutable {
      response.body = Indenter().indented(response.body);
      return std::move(response);
    };
    service.workers().run(cost, std::move(indent), done);
  };
}

}  // namespace bellwether::consul
