#include "schema/protobuf/printer.hpp"

#include <map>
#include <span>
#include <utility>

#include "base/join.hpp"
#include "schema/protobuf/elements.hpp"
#include "schema/protobuf/literals.hpp"

namespace bellwether::schema::protobuf {
namespace {

using FieldProto = pb::FieldDescriptorProto;
using FieldProtos = pb::RepeatedPtrField<FieldProto>;
using MessageProtos = pb::RepeatedPtrField<pb::DescriptorProto>;

// These are the messages that a file or a message declares. A group declares its type where its field stands,
// so the printer has to interleave the fields and the messages.
struct DeclaredMessages {
  DeclaredMessages(const MessageProtos& declared, const FieldProtos& extensions, std::string full_name)
      : messages(declared), scope(std::move(full_name)) {
    for (int position = 0; position < messages.size(); ++position) {
      positions["." + qualified(scope, messages[position].name())] = position;
    }
    for (const FieldProto& extension : extensions) {
      if (const int position = group_position(extension); position >= 0)
        extension_groups[position] = &extension;
    }
  }

  // Returns -1 unless the field is a group whose type is among the messages.
  int group_position(const FieldProto& field) const {
    if (field.type() != FieldProto::TYPE_GROUP) return -1;
    const auto found = positions.find(field.type_name());
    return found == positions.end() ? -1 : found->second;
  }

  const MessageProtos& messages;
  std::string scope;
  std::map<std::string, int> positions;
  std::map<int, const FieldProto*> extension_groups;
  // This is the position of the first message that has not been printed.
  int next = 0;
};

std::string range_text(int first, int last) {
  return std::to_string(first) + (last == first ? "" : " to " + std::to_string(last));
}

class FilePrinter {
 public:
  explicit FilePrinter(const ResolvedFile& file)
      : file_(file), is_proto3_(file.proto().syntax() == "proto3") {}

  std::string print() {
    const pb::FileDescriptorProto& file = file_.proto();
    line(is_proto3_ ? "syntax = \"proto3\";" : "syntax = \"proto2\";");
    if (!file.package().empty()) line("package " + file.package() + ";");
    for (int index = 0; index < file.dependency_size(); ++index) {
      line("import " + import_modifier(file, index) + string_literal(file.dependency(index)) + ";");
    }
    print_options(file);
    DeclaredMessages declared(file.message_type(), file.extension(), file.package());
    print_types(declared, file.enum_type(), file.extension());
    for (const auto& service : file.service()) print_service(service);
    return std::move(text_);
  }

 private:
  void print_body(const pb::DescriptorProto& message, const std::string& scope) {
    print_options(message);
    DeclaredMessages declared(message.nested_type(), message.extension(), qualified(scope, message.name()));
    for (int index = 0; index < message.field_size();) index = print_field_or_oneof(message, index, declared);
    for (const auto& range : message.extension_range()) {
      line("extensions " + range_text(range.start(), range.end() - 1) + bracketed(file_.options_of(range)) +
           ";");
    }
    for (const auto& range : message.reserved_range()) {
      line("reserved " + range_text(range.start(), range.end() - 1) + ";");
    }
    for (const std::string& name : message.reserved_name()) line("reserved " + string_literal(name) + ";");
    print_types(declared, message.enum_type(), message.extension());
    close();
  }

  // Returns the index of the next field. libprotobuf has checked that the fields of a oneof are adjacent.
  int print_field_or_oneof(const pb::DescriptorProto& message, int first, DeclaredMessages& declared) {
    const FieldProto& field = message.field(first);
    const bool is_oneof = is_in_real_oneof(field);
    int end = first + 1;
    while (is_oneof && end < message.field_size() && message.field(end).has_oneof_index() &&
           message.field(end).oneof_index() == field.oneof_index()) {
      ++end;
    }
    for (int index = first; index < end; ++index) {
      const int position = declared.group_position(message.field(index));
      print_messages_before(position, declared);
      if (position >= 0) break;
    }
    if (is_oneof) {
      open("oneof " + message.oneof_decl(field.oneof_index()).name());
      print_options(message.oneof_decl(field.oneof_index()));
    }
    for (int index = first; index < end; ++index) print_field(message.field(index), declared);
    if (is_oneof) close();
    return end;
  }

  void print_field(const FieldProto& field, DeclaredMessages& declared) {
    const std::string number = " = " + std::to_string(field.number()) + bracketed(file_.attributes_of(field));
    // Each message is printed once, even if a descriptor makes it the type of many groups.
    if (declared.group_position(field) != declared.next) {
      return line(label_of(field) + type_literal(field) + " " + field.name() + number + ";");
    }
    const pb::DescriptorProto& group = declared.messages[declared.next++];
    open(label_of(field) + "group " + group.name() + number);
    print_body(group, declared.scope);
  }

  std::string label_of(const FieldProto& field) const {
    if (field.label() == FieldProto::LABEL_REPEATED) return "repeated ";
    if (field.label() == FieldProto::LABEL_REQUIRED) return "required ";
    return (is_proto3_ ? field.proto3_optional() : !field.has_oneof_index()) ? "optional " : "";
  }

  void print_messages_before(int position, DeclaredMessages& declared) {
    while (declared.next < position) {
      if (const auto group = declared.extension_groups.find(declared.next);
          group != declared.extension_groups.end()) {
        print_extension(*group->second, declared);
      } else {
        const pb::DescriptorProto& message = declared.messages[declared.next++];
        open("message " + message.name());
        print_body(message, declared.scope);
      }
    }
  }

  void print_types(DeclaredMessages& declared, const pb::RepeatedPtrField<pb::EnumDescriptorProto>& enums,
                   const FieldProtos& extensions) {
    print_messages_before(declared.messages.size(), declared);
    for (const auto& type : enums) print_enum(type);
    for (const FieldProto& extension : extensions) {
      if (declared.group_position(extension) < 0) print_extension(extension, declared);
    }
  }

  void print_extension(const FieldProto& extension, DeclaredMessages& declared) {
    open("extend " + extension.extendee());
    print_field(extension, declared);
    close();
  }

  void print_enum(const pb::EnumDescriptorProto& type) {
    open("enum " + type.name());
    print_options(type);
    for (const auto& value : type.value()) {
      line(value.name() + " = " + std::to_string(value.number()) + bracketed(file_.options_of(value)) + ";");
    }
    for (const auto& range : type.reserved_range())
      line("reserved " + range_text(range.start(), range.end()) + ";");
    for (const std::string& name : type.reserved_name()) line("reserved " + string_literal(name) + ";");
    close();
  }

  void print_service(const pb::ServiceDescriptorProto& service) {
    open("service " + service.name());
    print_options(service);
    for (const auto& method : service.method()) {
      const std::string head = "rpc " + method.name() + (method.client_streaming() ? "(stream " : "(") +
                               method.input_type() + ") returns " +
                               (method.server_streaming() ? "(stream " : "(") + method.output_type() + ")";
      if (file_.options_of(method).empty()) {
        line(head + ";");
        continue;
      }
      open(head);
      print_options(method);
      close();
    }
    close();
  }

  void print_options(const pb::Message& element) {
    for (const std::string& option : file_.options_of(element)) line("option " + unshadowed(option) + ";");
  }

  std::string bracketed(std::span<const std::string> options) const {
    if (options.empty()) return "";
    return " [" + join(options, ", ", [this](const std::string& option) { return unshadowed(option); }) + "]";
  }

  // In the package io.confluent, compilers take (confluent.field_meta) for a name of that package. Other
  // names get no leading dot, because Java compares them as they are written.
  std::string unshadowed(const std::string& option) const {
    if (!option.starts_with('(')) return option;
    const std::string first_component = option.substr(1, option.find_first_of(".)") - 1);
    const bool is_shadowed =
        (file_.proto().package() + ".").find("." + first_component + ".") != std::string::npos;
    return is_shadowed ? "(." + option.substr(1) : option;
  }

  void open(const std::string& head) {
    if (depth_ == 0) text_ += '\n';
    line(head + " {");
    ++depth_;
  }
  void close() {
    --depth_;
    line("}");
  }
  void line(const std::string& text) { text_.append(2 * depth_, ' ').append(text).push_back('\n'); }

  const ResolvedFile& file_;
  const bool is_proto3_;
  std::string text_;
  std::size_t depth_ = 0;
};

}  // namespace

std::string print_file(const ResolvedFile& file) { return FilePrinter(file).print(); }

}  // namespace bellwether::schema::protobuf
