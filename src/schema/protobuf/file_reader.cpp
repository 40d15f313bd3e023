#include "schema/protobuf/file_reader.hpp"

#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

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

// The parser's check of this option is the only reason for its stand-in.
void reveal_allow_alias(pb::FileDescriptorProto& file) {
  for_each_element(file, [](auto& element, const std::string&) {
    if (!element.has_options()) return true;
    for (pb::UninterpretedOption& option : *element.mutable_options()->mutable_uninterpreted_option()) {
      pb::UninterpretedOption::NamePart& part = *option.mutable_name(0);
      if (!part.is_extension()) part.set_name_part(undisguised(part.name_part()));
    }
    return true;
  });
}

// A text that the library accepts is parsed as it is.
Result<void> parse_any_text(std::string_view text, pb::FileDescriptorProto& file) {
  const Result<void> plain = parse_text(text, file);
  if (plain) return plain;
  const std::string disguised = disguised_text(text);
  if (disguised == text) return plain;
  file = {};
  return parse_text(disguised, file).transform([&file] { reveal_allow_alias(file); });
}

}  // namespace

Result<UnbuiltFile> read_file(std::string_view source, SchemaTotals& totals) {
  turn_logging_off();
  const std::string_view trimmed = ascii::trim(source, " \t\r\n");
  if (trimmed.empty()) return invalid("the schema is empty");
  // Every statement has a character that base64 lacks.
  const auto bytes = from_base64(trimmed);
  if (is_disguised(bytes ? *bytes : source))
    return invalid("the word " + std::string(disguise_mark) + " is reserved; choose another name");
  UnbuiltFile file;
  file.is_text = !bytes;
  Result<void> result = bytes ? parse_descriptor(*bytes, file.proto) : parse_any_text(source, file.proto);
  delete file.proto.release_source_code_info();
  if (result) result = check_descriptor_limits(file.proto, totals);
  if (result && !file.is_text) result = refuse_uninterpreted_options(file.proto);
  if (!result) return std::unexpected(result.error());
  if (file.is_text) {
    file.uncertain = move_map_entries(file.proto);
  } else {
    rewrite_names(file.proto,
                  [](const std::string& name) { return name.contains('-') ? disguised_text(name) : name; });
  }
  return file;
}

}  // namespace bellwether::schema::protobuf
