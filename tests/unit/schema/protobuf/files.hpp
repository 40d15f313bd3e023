// Parses the schemas of the tests, and stands in for the clients. Their descriptors and values come from
// libprotobuf's own compiler and encoder, which share nothing with our options and our decoder.
#pragma once

#include <gmock/gmock.h>
#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/text_format.h>

#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

#include "base/base64.hpp"
#include "schema/protobuf/built_in.hpp"
#include "schema/protobuf/parse.hpp"

namespace bellwether::schema::protobuf::files {

using Imports = std::vector<Import>;

inline std::string proto2(const std::string& body) { return "syntax = \"proto2\"; " + body; }
inline std::string proto3(const std::string& body) { return "syntax = \"proto3\"; " + body; }

inline std::string repeated(const std::string& text, std::size_t count) {
  std::string result;
  for (std::size_t i = 0; i < count; ++i) result += text;
  return result;
}

// Repeats the pattern with 1 to `count` in the place of each #.
inline std::string numbered(const std::string& pattern, std::size_t count) {
  std::string result;
  for (std::size_t i = 1; i <= count; ++i) {
    for (const char c : pattern) c == '#' ? result += std::to_string(i) : result += c;
  }
  return result;
}

inline Result<SchemaPtr> try_parse(const std::string& text, const Imports& imports = {},
                                   bool normalize = false) {
  return parse({.format = Format::protobuf, .text = text, .imports = imports, .normalize = normalize});
}

inline SchemaPtr parsed(const std::string& text, const Imports& imports = {}, bool normalize = false) {
  auto schema = try_parse(text, imports, normalize);
  if (!schema) throw std::runtime_error(schema.error().what + "\n" + text.substr(0, 2000));
  return *schema;
}

inline std::string form_of(const std::string& text, const Imports& imports = {}) {
  return parsed(text, imports)->canonical_form();
}

inline std::string refusal_of(const std::string& text, const Imports& imports = {}) {
  const auto schema = try_parse(text, imports);
  return schema ? "accepted" : schema.error().what;
}

// The descriptor is given in the text format.
inline std::string handmade(const std::string& descriptor) {
  pb::FileDescriptorProto file;
  if (!pb::TextFormat::ParseFromString(descriptor, &file))
    throw std::runtime_error("bad descriptor: " + descriptor);
  return to_base64(file.SerializeAsString());
}

inline pb::FileDescriptorProto descriptor_in(const std::string& base64) {
  pb::FileDescriptorProto file;
  if (!file.ParseFromString(from_base64(base64).value())) throw std::runtime_error("not a descriptor");
  return file;
}

class Client {
 public:
  explicit Client(const std::string& text, const Imports& imports = {}) {
    for (const Import& import : imports) build(read(import.name, import.text));
    file_ = build(read("shop/order.proto", text));
  }

  const pb::FileDescriptor& file() const { return *file_; }

  // Python's descriptors have only the JSON names that the text gives, and Go's have all.
  std::string descriptor(bool has_all_json_names = false) const {
    pb::FileDescriptorProto proto;
    file_->CopyTo(&proto);
    if (has_all_json_names) file_->CopyJsonNameTo(&proto);
    return to_base64(proto.SerializeAsString());
  }

  // Encodes a value of the file's first message, which is given in the text format.
  std::string encoded(const std::string& value) const {
    pb::DynamicMessageFactory factory;
    const std::unique_ptr<pb::Message> message(factory.GetPrototype(file_->message_type(0))->New());
    if (!pb::TextFormat::ParseFromString(value, message.get()))
      throw std::runtime_error("bad value: " + value);
    return message->SerializeAsString();
  }

 private:
  static pb::FileDescriptorProto read(const std::string& name, const std::string& text) {
    pb::io::ArrayInputStream stream(text.data(), static_cast<int>(text.size()));
    pb::io::Tokenizer tokens(&stream, nullptr);
    pb::FileDescriptorProto file;
    if (!pb::compiler::Parser().Parse(&tokens, &file)) throw std::runtime_error("cannot parse: " + text);
    file.set_name(name);
    return file;
  }

  const pb::FileDescriptor* build(const pb::FileDescriptorProto& file) {
    for (const std::string& path : file.dependency()) {
      if (pool_.FindFileByName(path)) continue;
      pb::FileDescriptorProto built_in = built_in_file(path).value();
      built_in.set_name(path);
      build(built_in);
    }
    const pb::FileDescriptor* built = pool_.BuildFile(file);
    if (!built) throw std::runtime_error("cannot build: " + file.DebugString());
    return built;
  }

  pb::DescriptorPool pool_;
  const pb::FileDescriptor* file_ = nullptr;
};

}  // namespace bellwether::schema::protobuf::files
