#include "schema/protobuf/file_reader.hpp"

#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <algorithm>
#include <exception>
#include <string>

#include "base/ascii.hpp"
#include "base/base64.hpp"
#include "base/utf8.hpp"
#include "schema/protobuf/elements.hpp"
#include "schema/protobuf/text_limits.hpp"
#include "schema/protobuf/token_errors.hpp"

namespace bellwether::schema::protobuf {
namespace {

// The library would log a missing `syntax` line, or a string that is not UTF-8.
void turn_logging_off() {
#if !BELLWETHER_PROTOBUF_HAS_ABSEIL
  [[maybe_unused]] static pb::LogHandler* const former_handler = pb::SetLogHandler(nullptr);
#endif
}

Result<void> parse_text(std::string_view text, pb::FileDescriptorProto& file) {
  text = without_utf8_mark(text);
  if (auto checked = check_text_limits(text); !checked) return checked;
  try {
    pb::io::ArrayInputStream stream(text.data(), static_cast<int>(text.size()));
    TokenErrors errors;
    pb::io::Tokenizer tokens(&stream, &errors);
    pb::compiler::Parser parser;
    parser.RecordErrorsTo(&errors);
    if (!parser.Parse(&tokens, &file)) return invalid("the text is not a Protobuf file");
    return {};
  } catch (const SyntaxError& error) {
    return invalid(error.text());
  } catch (const std::exception& error) {
    // A failed check within the library throws.
    return invalid("libprotobuf cannot parse the text: " + excerpt(error.what()));
  }
}

Result<void> parse_descriptor(const std::string& bytes, pb::FileDescriptorProto& file) {
  if (!file.ParsePartialFromString(bytes) || !(file.has_name() || file.has_package() || file.has_syntax() ||
                                               file.message_type_size() > 0 || file.enum_type_size() > 0)) {
    return invalid("the schema is neither the text of a Protobuf file nor a FileDescriptorProto in base64");
  }
  if (file.syntax() != "" && file.syntax() != "proto2" && file.syntax() != "proto3") {
    return invalid("the syntax \"" + excerpt(file.syntax()) + "\" is not supported; use proto2 or proto3");
  }
  return {};
}

Result<void> refuse_uninterpreted_options(pb::FileDescriptorProto& file) {
  Result<void> result;
  for_each_element(file, [&result](const auto& element, const std::string& scope) {
    if (element.options().uninterpreted_option_size() > 0) {
      result =
          invalid(place_of(element, scope) +
                  ": the descriptor has an uninterpreted_option; send a compiled descriptor, or the text");
    }
    return result.has_value();
  });
  return result;
}

bool move_nested_entries(pb::DescriptorProto& message) {
  auto& nested = *message.mutable_nested_type();
  const auto is_spelled_out = [](const pb::DescriptorProto* type) { return !type->options().map_entry(); };
  bool has_moved = !std::is_partitioned(nested.pointer_begin(), nested.pointer_end(), is_spelled_out);
  if (has_moved) std::stable_partition(nested.pointer_begin(), nested.pointer_end(), is_spelled_out);
  for (pb::DescriptorProto& type : nested) has_moved |= move_nested_entries(type);
  return has_moved;
}

}  // namespace

Result<UnbuiltFile> read_file(std::string_view source, SchemaTotals& totals) {
  turn_logging_off();
  const std::string_view trimmed = ascii::trim(source, " \t\r\n");
  if (trimmed.empty()) return invalid("the schema is empty");
  // Every statement has a character that base64 lacks.
  const auto bytes = from_base64(trimmed);
  UnbuiltFile file;
  file.is_text = !bytes;
  Result<void> result = bytes ? parse_descriptor(*bytes, file.proto) : parse_text(source, file.proto);
  delete file.proto.release_source_code_info();
  if (result) result = check_descriptor_limits(file.proto, totals);
  if (result && !file.is_text) result = refuse_uninterpreted_options(file.proto);
  if (!result) return tl::unexpected(result.error());
  if (file.is_text) move_map_entries(file.proto);
  return file;
}

bool move_map_entries(pb::FileDescriptorProto& file) {
  bool has_moved = false;
  for (pb::DescriptorProto& message : *file.mutable_message_type()) has_moved |= move_nested_entries(message);
  return has_moved;
}

}  // namespace bellwether::schema::protobuf
