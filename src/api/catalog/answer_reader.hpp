// api/catalog/answer_reader.hpp: reads as much of an HTTP answer as a check needs: the status and the beginning of the body.
// Source:  RFC 9112; the grammar is llhttp's.
// Threads: one.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

namespace bellwether::catalog {

class AnswerReader {
 public:
  static constexpr std::size_t body_bytes_max = 4 * 1024;

  explicit AnswerReader(bool has_body);  // false: the answer to a HEAD
  ~AnswerReader();

  void read(std::string_view bytes);
  bool is_complete() const;  // there is nothing more to learn
  int status() const;        // 0: there was no answer of HTTP
  std::string text() const;  // "200 OK"
  std::string take_body();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace bellwether::catalog
