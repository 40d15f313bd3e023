#include "schema/protobuf/canonical_form.hpp"

#include <map>
#include <set>
#include <span>
#include <string_view>
#include <utility>

#include "base/join.hpp"
#include "schema/protobuf/built_in.hpp"
#include "schema/protobuf/literals.hpp"

namespace bellwether::schema::protobuf {
namespace {

class CanonicalWriter {
 public:
  CanonicalWriter(const ResolvedFile& file, bool moves_entries)
      : file_(file), moves_entries_(moves_entries) {}

  std::string write() {
    const pb::FileDescriptorProto& file = file_.proto();
    line(file.syntax() == "proto3" ? "proto3" : "proto2", file);
    if (!file.package().empty()) line("package " + file.package());
    std::map<std::string, std::string> imports;
    for (int index = 0; index < file.dependency_size(); ++index) {
      imports[file.dependency(index)] = import_modifier(file, index);
    }
    for (const auto& [path, modifier] : imports) {
      if (path != confluent_meta_path || !modifier.empty()) line("import " + modifier + string_literal(path));
    }
    for (const auto& message : file.message_type()) write_message(message);
    for (const auto& type : file.enum_type()) write_enum(type);
    write_fields(file.extension(), nullptr);
    for (const auto& service : file.service()) write_service(service);
    return std::move(text_);
  }

 private:
  void write_message(const pb::DescriptorProto& message) {
    line("message " + message.name(), message);
    write_fields(message.field(), &message);
    std::map<std::string, const pb::OneofDescriptorProto*> oneofs;
    for (const auto& field : message.field()) {
      if (!is_in_real_oneof(field)) continue;
      const pb::OneofDescriptorProto& oneof = message.oneof_decl(field.oneof_index());
      oneofs[oneof.name()] = &oneof;
    }
    for (const auto& [name, oneof] : oneofs) line("oneof " + name, *oneof);
    write_ranges("extensions ", message.extension_range(), 1);
    write_ranges("reserved ", message.reserved_range(), 1);
    write_reserved_names(message.reserved_name());
    for (const bool is_moved : {false, true}) {
      for (const auto& nested : message.nested_type()) {
        if ((moves_entries_ && nested.options().map_entry()) == is_moved) write_message(nested);
      }
    }
    for (const auto& type : message.enum_type()) write_enum(type);
    write_fields(message.extension(), nullptr);
    line("end");
  }

  // Extensions have no `parent`.
  void write_fields(const pb::RepeatedPtrField<pb::FieldDescriptorProto>& fields,
                    const pb::DescriptorProto* parent) {
    using Field = pb::FieldDescriptorProto;
    std::map<std::pair<std::string_view, int>, const Field*> sorted;
    for (const Field& field : fields) sorted[{field.extendee(), field.number()}] = &field;
    for (const auto& [key, field] : sorted) {
      std::string text = parent ? "field " : "extend " + field->extendee() + " ";
      text += std::to_string(field->number()) + " ";
      if (field->label() == Field::LABEL_REPEATED) text += "repeated ";
      if (field->label() == Field::LABEL_REQUIRED) text += "required ";
      if (parent && field->proto3_optional()) text += "optional ";
      if (field->type() == Field::TYPE_GROUP) text += "group ";
      text += type_literal(*field) + " " + field->name();
      if (parent && is_in_real_oneof(*field))
        text += " in " + parent->oneof_decl(field->oneof_index()).name();
      line(text, file_.attributes_of(*field));
    }
  }

  void write_enum(const pb::EnumDescriptorProto& type) {
    line("enum " + type.name(), type);
    for (const auto& value : type.value())
      line("value " + std::to_string(value.number()) + " " + value.name(), value);
    write_ranges("reserved ", type.reserved_range(), 0);
    write_reserved_names(type.reserved_name());
    line("end");
  }

  void write_service(const pb::ServiceDescriptorProto& service) {
    line("service " + service.name(), service);
    for (const auto& method : service.method()) {
      line("rpc " + method.name() + (method.client_streaming() ? " stream " : " ") + method.input_type() +
               (method.server_streaming() ? " stream " : " ") + method.output_type(),
           method);
    }
    line("end");
  }

  // The `end` of a message's range is one past its last number, whereas that of an enum's range is its last
  // number.
  template <typename Range>
  void write_ranges(const std::string& keyword, const pb::RepeatedPtrField<Range>& ranges, int past_last) {
    std::map<int, const Range*> sorted;
    for (const Range& range : ranges) sorted[range.start()] = &range;
    for (const auto& [first, range] : sorted) {
      line(keyword + std::to_string(first) + " to " + std::to_string(range->end() - past_last), *range);
    }
  }

  void write_reserved_names(const pb::RepeatedPtrField<std::string>& names) {
    for (const std::string& name : std::set<std::string>(names.begin(), names.end())) {
      line("reserved " + string_literal(name));
    }
  }

  void line(const std::string& text, const pb::Message& element) { line(text, file_.options_of(element)); }
  void line(const std::string& text, std::span<const std::string> options = {}) {
    text_ += text;
    if (!options.empty()) text_ += " [" + join(options) + "]";
    text_ += '\n';
  }

  const ResolvedFile& file_;
  const bool moves_entries_;
  std::string text_;
};

}  // namespace

std::string canonical_form_of(const ResolvedFile& file) { return CanonicalWriter(file, false).write(); }
std::string normalized_form_of(const ResolvedFile& file) { return CanonicalWriter(file, true).write(); }

}  // namespace bellwether::schema::protobuf
