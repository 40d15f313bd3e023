#include "schema/protobuf/text_limits.hpp"

#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/ascii.hpp"
#include "schema/limits.hpp"
#include "schema/protobuf/size_limits.hpp"
#include "schema/protobuf/token_errors.hpp"

namespace bellwether::schema::protobuf {
namespace {

// The scan throws a SyntaxError, as the tokenizer does.
class TextScan {
 public:
  explicit TextScan(pb::io::Tokenizer& tokens) : tokens_(tokens) {}

  void run() {
    while (tokens_.Next()) {
      if (!is_in_value()) follow_statement();
      follow_name();
      if (tokens_.current().type == pb::io::Tokenizer::TYPE_SYMBOL) follow_brackets(text().front());
      // The parser copies the options of `extensions 1, 2 [...]` for each further range.
      if (statement_.keyword == "extensions" && statement_.has_options) {
        count(statement_.ranges * (1 + text().size() / 64));
      }
    }
  }

 private:
  struct Bracket {
    char closer = 0;
    // The braces of an option's value hold no declarations, and the parser only copies their content.
    bool is_value = false;
    std::set<std::string> optional_fields = {};
  };

  struct Statement {
    std::string keyword;
    std::size_t tokens = 0;
    std::size_t ranges = 0;
    bool is_group = false;
    bool has_options = false;
  };

  const std::string& text() const { return tokens_.current().text; }
  const std::string& previous() const { return tokens_.previous().text; }
  bool is_in_value() const { return !brackets_.empty() && brackets_.back().is_value; }
  bool is_in(char closer) const { return !brackets_.empty() && brackets_.back().closer == closer; }

  void follow_statement() {
    if (++statement_.tokens == 1) statement_.keyword = text();
    if (brackets_.empty() && statement_.tokens == 1 && text() == "edition") {
      refuse("editions are not supported; use the syntax proto2 or proto3");
    }
    if (statement_.tokens == 2) statement_.is_group = text() == "group";
    if (text() == "(" || text() == ")") is_in_parentheses_ = text() == "(";
    if (text() == "[") statement_.has_options = true;
    if (text() == "," && !statement_.has_options) ++statement_.ranges;
    if (text() == "=" && statement_.keyword == "optional" && is_in('}')) add_optional_field();

    const bool is_block = text() == "{" && previous() != "=";
    const bool is_option_part =
        text() == "." && !is_in_parentheses_ && (statement_.has_options || statement_.keyword == "option");
    if (text() == ";" || text() == "," || text() == "[" || text() == "<" || is_block || is_option_part)
      count(1);
    if (text() == ";" || text() == "}" || is_block) statement_ = {};
  }

  // The parser records the path from the file to each part of a declaration, so a nested one costs more.
  void count(std::size_t declarations) {
    declarations_ += declarations * (1 + brackets_.size() / 3);
    if (declarations_ <= declarations_max) return;
    refuse("the file has more than " + std::to_string(declarations_max) +
           " declarations, where deeply nested ones count several times");
  }

  // The parser invents a oneof for each optional field, and takes cubic time to find distinct names for equal
  // fields.
  void add_optional_field() {
    const std::string name = statement_.is_group ? ascii::lower_case(previous()) : previous();
    if (!brackets_.back().optional_fields.insert(name).second) {
      refuse("\"" + excerpt(name) + "\" is already defined");
    }
  }

  // An option's name such as (a.b).c counts as one dotted name.
  void follow_name() {
    const bool follows_keyword =
        statement_.tokens == 2 && (previous() == "optional" || previous() == "repeated" ||
                                   previous() == "required" || previous() == "extend");
    if (tokens_.current().type == pb::io::Tokenizer::TYPE_IDENTIFIER) {
      if (!is_name_continued_) name_parts_ = name_bytes_ = 0;
      name_bytes_ += text().size() + (name_parts_++ == 0 ? 0 : 1);
      is_name_continued_ = false;
    } else if (text() == ".") {
      const bool follows_name =
          tokens_.previous().type == pb::io::Tokenizer::TYPE_IDENTIFIER || previous() == ")";
      is_name_continued_ = is_name_continued_ || (follows_name && !follows_keyword);
    } else if (text() != "(") {
      is_name_continued_ = false;
    }
    if (name_parts_ > limits::protobuf_depth_max) {
      refuse("a name has more than " + std::to_string(limits::protobuf_depth_max) + " components");
    }
    if (name_bytes_ > limits::protobuf_name_bytes_max) {
      refuse("a name has more than " + std::to_string(limits::protobuf_name_bytes_max) + " bytes");
    }
  }

  void follow_brackets(char symbol) {
    constexpr std::string_view openers = "{[<";
    constexpr std::string_view closers = "}]>";
    if (const std::size_t kind = openers.find(symbol); kind != std::string_view::npos) {
      if (brackets_.size() == limits::protobuf_depth_max) {
        refuse("brackets are nested deeper than " + std::to_string(limits::protobuf_depth_max) + " levels");
      }
      brackets_.push_back({.closer = closers[kind], .is_value = is_in_value() || previous() == "="});
    } else if (closers.find(symbol) != std::string_view::npos) {
      if (brackets_.empty()) refuse("\"" + text() + "\" closes nothing");
      if (!is_in(symbol)) refuse(std::string("expected \"") + brackets_.back().closer + "\"");
      brackets_.pop_back();
    }
  }

  [[noreturn]] void refuse(std::string cause) const {
    throw SyntaxError{tokens_.current().line, tokens_.current().column, std::move(cause)};
  }

  pb::io::Tokenizer& tokens_;
  std::vector<Bracket> brackets_;
  Statement statement_;
  std::size_t declarations_ = 0;
  std::size_t name_parts_ = 0;
  std::size_t name_bytes_ = 0;
  bool is_name_continued_ = false;
  bool is_in_parentheses_ = false;
};

}  // namespace

Result<void> check_text_limits(std::string_view text) {
  try {
    pb::io::ArrayInputStream stream(text.data(), static_cast<int>(text.size()));
    TokenErrors errors;
    pb::io::Tokenizer tokens(&stream, &errors);
    TextScan(tokens).run();
    return {};
  } catch (const SyntaxError& error) {
    return invalid(error.text());
  }
}

}  // namespace bellwether::schema::protobuf
