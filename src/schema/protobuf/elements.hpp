// schema/protobuf/elements.hpp: visits each element of a file that can have options, parents first.
#pragma once

#include <string>
#include <type_traits>

#include "schema/protobuf/library.hpp"

namespace bellwether::schema::protobuf {

inline std::string qualified(const std::string& scope, const std::string& name) {
  return scope.empty() ? name : scope + "." + name;
}

// These return the name by which an error refers to an element.
std::string place_of(const auto& element, const std::string& scope) {
  return excerpt(qualified(scope, element.name()));
}
inline std::string place_of(const pb::FileDescriptorProto&, const std::string&) { return "the file"; }
inline std::string place_of(const pb::DescriptorProto::ExtensionRange&, const std::string& scope) {
  return excerpt(scope);
}

// `visit(element, scope)` gets the full name of the element's parent, and returns false to stop the walk.
template <typename Visit>
class ElementWalk {
 public:
  explicit ElementWalk(Visit& visit) : visit_(visit) {}

  bool walk(pb::FileDescriptorProto& file) {
    const std::string& scope = file.package();
    return visit_(file, scope) && each(*file.mutable_message_type(), scope) &&
           each(*file.mutable_enum_type(), scope) && each(*file.mutable_extension(), scope) &&
           each(*file.mutable_service(), scope);
  }

 private:
  bool each(auto& elements, const std::string& scope) {
    for (auto& element : elements) {
      if (!visit_(element, scope) || !children(element, scope)) return false;
    }
    return true;
  }

  bool children(pb::DescriptorProto& message, const std::string& parent) {
    const std::string scope = qualified(parent, message.name());
    return each(*message.mutable_field(), scope) && each(*message.mutable_oneof_decl(), scope) &&
           each(*message.mutable_nested_type(), scope) && each(*message.mutable_enum_type(), scope) &&
           each(*message.mutable_extension_range(), scope) && each(*message.mutable_extension(), scope);
  }
  bool children(pb::EnumDescriptorProto& type, const std::string& parent) {
    return each(*type.mutable_value(), qualified(parent, type.name()));
  }
  bool children(pb::ServiceDescriptorProto& service, const std::string& parent) {
    return each(*service.mutable_method(), qualified(parent, service.name()));
  }
  static bool children(const pb::Message&, const std::string&) { return true; }

  Visit& visit_;
};

// Returns false if `visit` has stopped the walk.
template <typename Visit>
bool for_each_element(pb::FileDescriptorProto& file, Visit visit) {
  return ElementWalk<Visit>(visit).walk(file);
}

// Replaces each name that the file declares or refers to.
void rewrite_names(pb::FileDescriptorProto& file, const auto& rewritten) {
  for_each_element(file, [&rewritten]<typename Element>(Element& element, const std::string&) {
    if constexpr (std::is_same_v<Element, pb::FieldDescriptorProto>) {
      if (element.has_type_name() && element.has_default_value())
        element.set_default_value(rewritten(element.default_value()));
      if (element.has_type_name()) element.set_type_name(rewritten(element.type_name()));
      if (element.has_extendee()) element.set_extendee(rewritten(element.extendee()));
    } else if constexpr (std::is_same_v<Element, pb::MethodDescriptorProto>) {
      element.set_input_type(rewritten(element.input_type()));
      element.set_output_type(rewritten(element.output_type()));
    }
    if constexpr (std::is_same_v<Element, pb::FileDescriptorProto>) {
      if (element.has_package()) element.set_package(rewritten(element.package()));
    } else if constexpr (requires { element.name(); }) {
      element.set_name(rewritten(element.name()));
    }
    return true;
  });
}

}  // namespace bellwether::schema::protobuf
