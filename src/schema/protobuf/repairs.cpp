#include "schema/protobuf/repairs.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/ascii.hpp"
#include "schema/protobuf/disguise.hpp"
#include "schema/protobuf/elements.hpp"

namespace bellwether::schema::protobuf {
namespace {

using NameCounts = std::map<std::string, int, std::less<>>;

// The library compares names without their case and underscores, and those of values also without the name of their enum.
std::string folded_name(std::string_view name, std::string_view folded_prefix = {}) {
  std::string folded = ascii::lower_case(name);
  std::erase(folded, '_');
  if (folded.size() > folded_prefix.size() && folded.starts_with(folded_prefix))
    folded.erase(0, folded_prefix.size());
  return folded;
}

void count_names(NameCounts& counts, const auto& elements) {
  for (const auto& element : elements) ++counts[element.name()];
}

bool has_shape_of_entry(const pb::DescriptorProto& message) {
  using Field = pb::FieldDescriptorProto;
  if (message.field_size() != 2) return false;
  const Field& key = message.field(0);
  const Field& value = message.field(1);
  const bool is_key_valid = !key.has_type_name() && key.type() != Field::TYPE_FLOAT &&
                            key.type() != Field::TYPE_DOUBLE && key.type() != Field::TYPE_BYTES;
  return is_key_valid && key.number() == 1 && value.number() == 2 && key.label() == Field::LABEL_OPTIONAL &&
         value.label() == Field::LABEL_OPTIONAL;
}

void drop_repeated_imports(pb::FileDescriptorProto& file) {
  std::map<std::string, int> positions;
  std::vector<int> new_positions;
  const pb::RepeatedPtrField<std::string> paths = std::exchange(*file.mutable_dependency(), {});
  for (const std::string& path : paths) {
    const auto [entry, is_new] = positions.try_emplace(path, file.dependency_size());
    if (is_new) file.add_dependency(path);
    new_positions.push_back(entry->second);
  }
  for (auto* list : {file.mutable_public_dependency(), file.mutable_weak_dependency()}) {
    for (int& position : *list) {
      if (position >= 0 && position < paths.size())
        position = new_positions[static_cast<std::size_t>(position)];
    }
  }
}

// Nothing refers to a field or a value by its full name, so these are the ones that give way in a conflict.
class Evasion {
 public:
  explicit Evasion(const pb::DescriptorPool& pool) : pool_(pool) {}

  void run(pb::FileDescriptorProto& file) {
    drop_repeated_imports(file);
    for_each_element(file, [this](auto& element, const std::string&) {
      this->visit(element);
      return true;
    });
    for_each_element(file, [this](auto& element, const std::string&) {
      if constexpr (std::is_same_v<decltype(element), pb::FieldDescriptorProto&>) follow_default(element);
      return true;
    });
  }

 private:
  void visit(pb::FileDescriptorProto& file) {
    NameCounts symbols = symbols_in(file, file.message_type());
    count_names(symbols, file.service());
    for (auto& [name, count] : symbols) {
      if (pool_.FindFileContainingSymbol(qualified(file.package(), name))) ++count;
    }
    disguise_values(file, symbols);
  }

  void visit(pb::DescriptorProto& message) {
    if (message.options().map_entry() && has_shape_of_entry(message))
      mark_as_unchecked_entry(*message.mutable_options());
    NameCounts symbols = symbols_in(message, message.nested_type());
    count_names(symbols, message.oneof_decl());
    count_names(symbols, message.field());
    disguise_contested(*message.mutable_field(), message.name(), "", symbols);
    disguise_values(message, symbols);
  }

  static void visit(pb::EnumDescriptorProto& type) {
    std::set<int> numbers;
    for (const auto& value : type.value()) {
      if (!numbers.insert(value.number()).second) type.mutable_options()->set_allow_alias(true);
    }
  }

  static void visit(const pb::Message&) {}

  // As in C++, the values of an enum belong to the scope around it.
  static NameCounts symbols_in(const auto& scope, const auto& messages) {
    NameCounts symbols;
    count_names(symbols, messages);
    count_names(symbols, scope.extension());
    count_names(symbols, scope.enum_type());
    for (const auto& type : scope.enum_type()) count_names(symbols, type.value());
    return symbols;
  }

  void disguise_values(auto& scope, const NameCounts& symbols) {
    for (pb::EnumDescriptorProto& type : *scope.mutable_enum_type())
      disguise_contested(*type.mutable_value(), type.name(), folded_name(type.name()), symbols);
  }

  void disguise_contested(auto& members, const std::string& owner, std::string_view prefix,
                          const NameCounts& symbols) {
    NameCounts folded;
    for (const auto& member : members) ++folded[folded_name(member.name(), prefix)];
    for (auto& member : members) {
      // A name that an earlier attempt has disguised is either distinct by now, or declared twice.
      if (member.name().contains(std::string(disguise_mark) + 'U')) continue;
      if (symbols.at(member.name()) == 1 && folded.at(folded_name(member.name(), prefix)) == 1) continue;
      member.set_name(disguised_member(owner, member.name()));
      stand_ins_.insert(member.name());
    }
  }

  void follow_default(pb::FieldDescriptorProto& field) const {
    if (!field.has_default_value() || !field.has_type_name()) return;
    const std::string_view type = field.type_name();
    std::string stand_in = disguised_member(type.substr(type.rfind('.') + 1), field.default_value());
    if (stand_ins_.contains(stand_in)) field.set_default_value(std::move(stand_in));
  }

  const pb::DescriptorPool& pool_;
  std::set<std::string> stand_ins_;
};

class Repair {
 public:
  Digest run(pb::FileDescriptorProto& file) {
    is_proto3_ = file.syntax() == "proto3";
    for_each_element(file, [this](auto& element, const std::string&) {
      this->visit(element);
      return true;
    });
    return lost_;
  }

 private:
  void visit(pb::DescriptorProto& message) { drop_used_reserved(message, message.field(), 1); }

  void visit(pb::FieldDescriptorProto& field) {
    field.clear_options();
    if (!is_proto3_ || !field.has_default_value()) return;
    lost_ += digest_of(field.default_value(), digest_of(field.name()));
    field.clear_default_value();
  }

  // An enum needs a value, and in proto3 the first one is the zero that an unset field has.
  void visit(pb::EnumDescriptorProto& type) {
    drop_used_reserved(type, type.value(), 0);
    auto& values = *type.mutable_value();
    if (!values.empty() && (!is_proto3_ || values[0].number() == 0)) return;
    const auto is_zero = [](const pb::EnumValueDescriptorProto* value) { return value->number() == 0; };
    if (std::none_of(values.pointer_begin(), values.pointer_end(), is_zero)) {
      pb::EnumValueDescriptorProto& zero = *values.Add();
      zero.set_name(type.name() + "_0");
      zero.set_number(0);
    }
    std::stable_partition(values.pointer_begin(), values.pointer_end(), is_zero);
  }

  static void visit(const pb::Message&) {}

  // The `end` of a message's range is one past its last number, whereas that of an enum's range is its last number.
  void drop_used_reserved(auto& type, const auto& members, int past_last) {
    std::set<int> numbers;
    std::set<std::string> names;
    for (const auto& member : members) {
      numbers.insert(member.number());
      names.insert(member.name());
    }
    const auto lose_if = [&](auto& list, const auto& is_used, const auto& text_of) {
      const auto lost = std::stable_partition(list.pointer_begin(), list.pointer_end(),
                                              [&](const auto* one) { return !is_used(*one); });
      for (auto count = list.pointer_end() - lost; count > 0; --count) {
        lost_ += digest_of(text_of(*list.rbegin()), digest_of(type.name()));
        list.RemoveLast();
      }
    };
    const auto has_member = [&](const auto& range) {
      const auto next = numbers.lower_bound(range.start());
      return next != numbers.end() && *next <= range.end() - past_last;
    };
    lose_if(*type.mutable_reserved_range(), has_member,
            [](const auto& range) { return range.SerializePartialAsString(); });
    lose_if(
        *type.mutable_reserved_name(),
        [&names](const std::string& name) { return !names.insert(name).second; }, std::identity());
  }

  bool is_proto3_ = false;
  Digest lost_ = 0;
};

}  // namespace

void evade_needless_checks(pb::FileDescriptorProto& file, const pb::DescriptorPool& pool) {
  Evasion(pool).run(file);
}

Digest repair_violations(pb::FileDescriptorProto& file) { return Repair().run(file); }

bool import_all_references(pb::FileDescriptorProto& file, std::span<const Import> references) {
  const int imports = file.dependency_size();
  for (const Import& reference : references) {
    if (std::ranges::contains(file.dependency(), reference.name)) continue;
    file.add_weak_dependency(file.dependency_size());
    file.add_dependency(reference.name);
  }
  return file.dependency_size() > imports;
}

}  // namespace bellwether::schema::protobuf
