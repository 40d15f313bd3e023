#include "schema/protobuf/resolved_file.hpp"

#include <algorithm>
#include <utility>

#include "schema/protobuf/elements.hpp"
#include "schema/protobuf/literals.hpp"
#include "schema/protobuf/option_encoder.hpp"
#include "schema/protobuf/option_writer.hpp"
#include "schema/protobuf/size_limits.hpp"

namespace bellwether::schema::protobuf {
namespace {

std::size_t type_name_bytes(const pb::FieldDescriptorProto& field) {
  return field.type_name().size() + field.extendee().size();
}
std::size_t type_name_bytes(const pb::MethodDescriptorProto& method) {
  return method.input_type().size() + method.output_type().size();
}
std::size_t type_name_bytes(const pb::Message&) { return 0; }

struct Interpreted {
  std::vector<std::string> texts;
  SkippedOptions skipped;
};

// Puts the options into `target`, and returns them as text.
Result<Interpreted> interpret(RawOptions& raw, pb::Message& target, const pb::DescriptorPool& pool,
                              const std::string& scope, bool is_lenient, WalkBudget& budget) {
  const OptionTypes types(pool, *target.GetDescriptor());
  const Result<SkippedOptions> skipped = encode_options(raw, types, scope, is_lenient, budget);
  Result<std::vector<std::string>> texts;
  if (skipped) texts = write_options(raw.wire, types, budget);
  if (const auto excess = budget.excess()) return invalid("the reading of the file's options " + *excess);
  if (!skipped) return std::unexpected(skipped.error());
  if (!texts) return std::unexpected(texts.error());
  if (!target.ParsePartialFromString(raw.wire)) return invalid("an option is malformed");
  return Interpreted{*std::move(texts), *skipped};
}

}  // namespace

Result<void> ResolvedFile::resolve(const BuiltFile& built, pb::FileDescriptorProto& unbuilt,
                                   DetachedOptions options, bool is_lenient) {
  // The copy has the same elements in the same order.
  built.file->CopyTo(&proto_);
  uninterpreted_ = built.lost;
  std::vector<const pb::Message*> originals;
  for_each_element(unbuilt, [&originals](const pb::Message& element, const std::string&) {
    originals.push_back(&element);
    return true;
  });

  auto original = originals.begin();
  std::size_t name_bytes = 0;
  WalkBudget budget;
  Result<void> result;
  for_each_element(proto_, [&](auto& element, const std::string& scope) {
    name_bytes += type_name_bytes(element);
    if (name_bytes > all_names_bytes_max) {
      result = invalid("the types that the file refers to have more than " +
                       std::to_string(all_names_bytes_max) + " bytes of full names");
    } else if (const auto raw = options.find(*original++); raw != options.end()) {
      auto read =
          interpret(raw->second, *element.mutable_options(), *built.file->pool(), scope, is_lenient, budget);
      if (!read) {
        result = invalid(place_of(element, scope) + ": " + read.error().what);
        return false;
      }
      options_[&element] = std::move(read->texts);
      if (read->skipped.custom != 0)
        uninterpreted_ += digest_of(place_of(element, scope), read->skipped.custom);
      unknown_options_ += read->skipped.standard;
    } else {
      // Only a repair can have given this element an option.
      element.clear_options();
    }
    return result.has_value();
  });
  if (result) rewrite_names(proto_, undisguised);
  return result;
}

std::span<const std::string> ResolvedFile::options_of(const pb::Message& element) const {
  const auto found = options_.find(&element);
  return found == options_.end() ? std::span<const std::string>() : found->second;
}

std::vector<std::string> ResolvedFile::attributes_of(const pb::FieldDescriptorProto& field) const {
  std::vector<std::string> attributes = pseudo_options_of(field);
  for (const std::string& option : options_of(field)) attributes.push_back(option);
  return attributes;
}

std::string import_modifier(const pb::FileDescriptorProto& file, int index) {
  const auto is_in = [index](const auto& indexes) {
    return std::find(indexes.begin(), indexes.end(), index) != indexes.end();
  };
  return is_in(file.public_dependency()) ? "public " : is_in(file.weak_dependency()) ? "weak " : "";
}

}  // namespace bellwether::schema::protobuf
