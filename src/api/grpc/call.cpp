#include "api/grpc/call.hpp"

namespace bellwether::grpc {
namespace {

// Most calls have no more than that beside the headers that StreamCall reads. With room for it nothing has to grow.
constexpr std::size_t usual_headers = 4;
constexpr std::size_t usual_bytes = 120;

}  // namespace

void Metadata::add(std::string_view name, std::string_view value) {
  if (ends_.empty()) {
    text_.reserve(usual_bytes);
    ends_.reserve(usual_headers);
  }
  text_ += name;
  const auto name_end = static_cast<std::uint32_t>(text_.size());
  text_ += value;
  ends_.push_back({name_end, static_cast<std::uint32_t>(text_.size())});
}

std::optional<std::string_view> Metadata::find(std::string_view name) const {
  const std::string_view text = text_;
  std::size_t begin = 0;
  for (const auto [name_end, value_end] : ends_) {
    if (text.substr(begin, name_end - begin) == name) return text.substr(name_end, value_end - name_end);
    begin = value_end;
  }
  return std::nullopt;
}

}  // namespace bellwether::grpc
