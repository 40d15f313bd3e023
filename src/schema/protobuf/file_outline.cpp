#include "schema/protobuf/file_outline.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "schema/protobuf/built_in.hpp"
#include "schema/protobuf/elements.hpp"
#include "schema/protobuf/literals.hpp"

namespace bellwether::schema::protobuf {
namespace {

// Returns the names of the standard options: those of a text as it has them, and those of a descriptor by their numbers.
std::vector<std::string> option_names_of(const auto& options) {
  std::vector<std::string> names;
  for (const pb::UninterpretedOption& option : options.uninterpreted_option()) {
    if (!option.name(0).is_extension()) names.push_back(option.name(0).name_part());
  }
  if (options.uninterpreted_option_size() > 0 || &options == &options.default_instance()) return names;
  std::vector<const pb::FieldDescriptor*> fields;
  options.GetReflection()->ListFields(options, &fields);
  for (const pb::FieldDescriptor* field : fields) names.emplace_back(field->name());
  return names;
}

// Each element has its own reader. A text has its entry types moved, so the order of the elements must not count.
class SpellingReader {
 public:
  explicit SpellingReader(Outline& outline) : outline_(outline) {}

  void visit(const pb::FileDescriptorProto& file) {
    note(file.syntax());
    // Public imports are printed after the others.
    std::array<std::vector<std::string_view>, 2> paths;
    for (int index = 0; index < file.dependency_size(); ++index)
      paths.at(import_modifier(file, index) == "public " ? 1 : 0).push_back(file.dependency(index));
    for (const auto& list : paths) {
      for (const std::string_view path : list) note(path);
      outline_.is_normalized &= std::ranges::is_sorted(list);
    }
    outline_.is_normalized &= file.syntax() != "proto2";
    // A descriptor's options are printed in the order of their numbers, but for this one.
    for (const std::string& option : option_names_of(file.options())) {
      if (option != "optimize_for") note(option);
    }
    outline_.is_normalized &= std::ranges::is_sorted(option_names_of(file.options()));
  }

  // The fields of oneofs are printed after the others.
  void visit(const pb::DescriptorProto& message) {
    // These are the entry types that the text does not spell out.
    std::set<std::string_view> entries;
    for (const auto& type : message.nested_type()) {
      if (type.options().map_entry() && !outline_.is_descriptor) entries.insert(type.name());
    }
    note(std::to_string(entries.size()));
    for (const bool is_in_oneof : {false, true}) {
      int last_number = 0;
      for (const auto& field : message.field()) {
        if (is_in_real_oneof(field) != is_in_oneof) continue;
        note(field.name());
        note(field.type_name());
        note(field.json_name());
        if (field.has_json_name()) outline_.normalized_spelling += digest_of(field.name());
        outline_.is_normalized &= is_in_oneof || std::exchange(last_number, field.number()) < field.number();
        outline_.is_normalized &= !field.has_type_name() || field.type_name().starts_with('.') ||
                                  entries.contains(field.type_name());
      }
    }
  }

  void visit(const pb::EnumDescriptorProto& type) {
    outline_.is_normalized &= std::ranges::is_sorted(type.value(), {}, &pb::EnumValueDescriptorProto::number);
  }

  void visit(const pb::FieldDescriptorProto& field) {
    if (field.has_extendee()) note(field.name() + " " + field.extendee() + " " + field.type_name());
    outline_.is_normalized &= std::ranges::is_sorted(option_names_of(field.options()));
  }

  void visit(const pb::MethodDescriptorProto& method) {
    note(method.input_type() + " " + method.output_type());
  }

  static void visit(const pb::Message&) {}

 private:
  void note(std::string_view text) { outline_.spelling += digest_of(text, ++position_); }

  Outline& outline_;
  Digest position_ = 0;
};

bool is_dropped_from_descriptor(std::string_view option) {
  constexpr auto standard_ones =
      std::to_array<std::string_view>({"lazy", "unverified_lazy", "weak", "message_set_wire_format",
                                       "php_generic_services", "deprecated_legacy_json_field_conflicts"});
  if (option.starts_with('(')) return !option.starts_with("(confluent.") || option.ends_with("= {}");
  return std::ranges::contains(standard_ones, option.substr(0, option.find(' ')));
}

// Confluent's registry prints `max` for the greatest number of a field, and for any beyond it.
std::string text_of_range(const auto& range) {
  return " " + std::to_string(range.start()) + " " +
         std::to_string(std::min(range.end(), pb::FieldDescriptor::kMaxNumber));
}

// Each declaration is one fact, and the digests of the facts are added up, so their order does not count.
class DeclarationReader {
 public:
  DeclarationReader(Outline& outline, const ResolvedFile& file) : outline_(outline), file_(file) {}

  void visit(const pb::FileDescriptorProto& file, const std::string& scope) {
    add((file.syntax() == "proto3" ? "proto3 " : "proto2 ") + scope, file);
    for (int index = 0; index < file.dependency_size(); ++index) {
      const std::string fact = "import " + import_modifier(file, index) + file.dependency(index);
      // Confluent's registry prints no weak imports.
      if (!fact.starts_with("import weak ") && fact != "import " + std::string(confluent_meta_path))
        add(fact);
    }
    add_positions(file.message_type(), scope);
  }

  void visit(const pb::DescriptorProto& message, const std::string& scope) {
    const std::string name = qualified(scope, message.name());
    if (maps_.contains("." + name)) return;
    add("message " + name, message);
    add_reserved(message, name);
    for (const auto& field : message.field()) {
      if (field.type() == pb::FieldDescriptorProto::TYPE_GROUP) groups_.insert(field.type_name());
    }
    add_positions(message.nested_type(), name);
    for (const auto& field : message.field()) {
      if (is_in_real_oneof(field))
        add("member " + name + " " + field.name() + " " + message.oneof_decl(field.oneof_index()).name());
    }
  }

  void visit(const pb::FieldDescriptorProto& field, const std::string& scope) {
    if (maps_.contains("." + scope)) return;
    const auto map = maps_.find(field.type_name());
    const std::string fact = "field " + qualified(scope, field.name()) + " " + field.extendee() + " " +
                             std::to_string(field.number()) + " " + std::to_string(field.label()) +
                             (field.proto3_optional() && !field.has_extendee() ? " optional " : " ") +
                             (map == maps_.end() ? type_literal(field) : map->second);
    const std::vector<std::string> attributes = file_.attributes_of(field);
    const bool is_group = field.type() == pb::FieldDescriptorProto::TYPE_GROUP;
    outline_.content += digest_with(is_group ? fact + " group" : fact, attributes, false);
    // A descriptor's group is printed as a plain message, and the escapes in a default of bytes are escaped again.
    std::vector<std::string> printed = attributes;
    if (field.type() == pb::FieldDescriptorProto::TYPE_BYTES && field.has_default_value())
      printed.front() = "default = " + string_literal(field.default_value());
    *outline_.descriptor_content += digest_with(fact, printed, true);
  }

  void visit(const pb::EnumDescriptorProto& type, const std::string& scope) {
    add("enum " + qualified(scope, type.name()), type);
    add_reserved(type, qualified(scope, type.name()));
  }

  void visit(const pb::EnumValueDescriptorProto& value, const std::string& scope) {
    const std::string fact = "value " + qualified(scope, value.name()) + " " + std::to_string(value.number());
    add(fact, value);
    add_in_order(fact);
  }

  // The oneof of a proto3 `optional` has a name that depends on the compiler, so only options make a fact.
  void visit(const pb::OneofDescriptorProto& oneof, const std::string& scope) {
    for (const std::string& option : file_.options_of(oneof)) {
      const Digest digest = digest_of(option, digest_of(qualified(scope, oneof.name())));
      outline_.content += digest;
      if (!is_dropped_from_descriptor(option)) *outline_.descriptor_content += digest;
    }
  }

  void visit(const pb::DescriptorProto::ExtensionRange& range, const std::string& scope) {
    add("extensions " + scope + text_of_range(range), range);
  }

  void visit(const pb::ServiceDescriptorProto& service, const std::string& scope) {
    add("service " + qualified(scope, service.name()), service);
  }

  void visit(const pb::MethodDescriptorProto& method, const std::string& scope) {
    const std::string fact = "rpc " + qualified(scope, method.name()) +
                             (method.client_streaming() ? " stream " : " ") + method.input_type() +
                             (method.server_streaming() ? " stream " : " ") + method.output_type();
    add(fact, method);
    add_in_order(fact);
  }

 private:
  static Digest digest_with(const std::string& fact, std::span<const std::string> options,
                            bool is_of_descriptor) {
    Digest digest = digest_of(fact);
    for (const std::string& option : options) {
      if (!is_of_descriptor || !is_dropped_from_descriptor(option)) digest = digest_of(option, digest);
    }
    return digest;
  }

  void add(const std::string& fact, std::span<const std::string> options = {}) {
    outline_.content += digest_with(fact, options, false);
    *outline_.descriptor_content += digest_with(fact, options, true);
  }
  void add(const std::string& fact, const pb::Message& element) { add(fact, file_.options_of(element)); }
  void add_in_order(const std::string& fact) { outline_.order = digest_of(fact, outline_.order); }

  void add_reserved(const auto& type, const std::string& name) {
    for (const auto& range : type.reserved_range()) add("reserved " + name + text_of_range(range));
    for (const std::string& reserved : type.reserved_name()) add("reserved " + name + " " + reserved);
  }

  // Java and the compilers name an entry type differently, so a map is known by the types of its key and value.
  void add_positions(const pb::RepeatedPtrField<pb::DescriptorProto>& messages, const std::string& scope) {
    int entries = 0;
    int groups = 0;
    for (int index = 0; index < messages.size(); ++index) {
      const pb::DescriptorProto& message = messages[index];
      const std::string name = qualified(scope, message.name());
      if (message.options().map_entry() && message.field_size() == 2) {
        maps_["." + name] = "map " + type_literal(message.field(0)) + " " + type_literal(message.field(1));
        ++entries;
      } else {
        // A text is printed with its groups before the nested messages.
        const bool is_group = groups_.contains("." + name);
        groups += is_group ? 1 : 0;
        if (!is_group) outline_.content += digest_of(name, static_cast<Digest>(index - entries - groups));
        *outline_.descriptor_content += digest_of(name, static_cast<Digest>(index - entries));
        if (entries > 0 && (!is_group || outline_.is_descriptor))
          outline_.positions += digest_of(name, static_cast<Digest>(entries));
      }
    }
  }

  Outline& outline_;
  const ResolvedFile& file_;
  std::map<std::string, std::string> maps_;
  std::set<std::string> groups_;
};

}  // namespace

Outline outline_of_spelling(UnbuiltFile& file, std::string_view source) {
  Outline outline{.is_descriptor = !file.is_text,
                  .is_normalized = file.is_text && !source.contains("map_entry")};
  for_each_element(file.proto, [&outline](const auto& element, const std::string&) {
    SpellingReader(outline).visit(element);
    return true;
  });
  return outline;
}

void complete_outline(Outline& outline, ResolvedFile& file) {
  outline.unknown_options = file.unknown_options();
  outline.content += file.uninterpreted();
  outline.descriptor_content = outline.content;
  DeclarationReader reader(outline, file);
  file.for_each([&reader](const auto& element, const std::string& scope) {
    reader.visit(element, scope);
    return true;
  });
}

}  // namespace bellwether::schema::protobuf
