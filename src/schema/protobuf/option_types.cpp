#include "schema/protobuf/option_types.hpp"

#include <string_view>
#include <utility>

#include "base/assert.hpp"
#include "schema/protobuf/elements.hpp"
#include "schema/protobuf/file_reader.hpp"
#include "schema/protobuf/file_set.hpp"
#include "schema/protobuf/raw_options.hpp"

namespace bellwether::schema::protobuf {
namespace {

// These are the names and numbers of descriptor.proto's options for proto2 and proto3. They enter the
// canonical form. An option that is missing here is dropped from a descriptor, so one that is added later has
// to get source retention.
constexpr std::string_view standard_options = R"(
  syntax = "proto2";
  package standard;
  import "confluent/meta.proto";
  message FileOptions {
    enum OptimizeMode { SPEED = 1; CODE_SIZE = 2; LITE_RUNTIME = 3; }
    optional string java_package = 1;
    optional string java_outer_classname = 8;
    optional OptimizeMode optimize_for = 9;
    optional bool java_multiple_files = 10;
    optional string go_package = 11;
    optional bool cc_generic_services = 16;
    optional bool java_generic_services = 17;
    optional bool py_generic_services = 18;
    optional bool java_generate_equals_and_hash = 20;
    optional bool deprecated = 23;
    optional bool java_string_check_utf8 = 27;
    optional bool cc_enable_arenas = 31;
    optional string objc_class_prefix = 36;
    optional string csharp_namespace = 37;
    optional string swift_prefix = 39;
    optional string php_class_prefix = 40;
    optional string php_namespace = 41;
    optional bool php_generic_services = 42;
    optional string php_metadata_namespace = 44;
    optional string ruby_package = 45;
  }
  message MessageOptions {
    optional bool message_set_wire_format = 1;
    optional bool no_standard_descriptor_accessor = 2;
    optional bool deprecated = 3;
    optional bool map_entry = 7;
    optional bool deprecated_legacy_json_field_conflicts = 11;
  }
  message FieldOptions {
    enum CType { STRING = 0; CORD = 1; STRING_PIECE = 2; }
    enum JSType { JS_NORMAL = 0; JS_STRING = 1; JS_NUMBER = 2; }
    enum OptionRetention { RETENTION_UNKNOWN = 0; RETENTION_RUNTIME = 1; RETENTION_SOURCE = 2; }
    enum OptionTargetType {
      TARGET_TYPE_UNKNOWN = 0; TARGET_TYPE_FILE = 1; TARGET_TYPE_EXTENSION_RANGE = 2; TARGET_TYPE_MESSAGE = 3;
      TARGET_TYPE_FIELD = 4; TARGET_TYPE_ONEOF = 5; TARGET_TYPE_ENUM = 6; TARGET_TYPE_ENUM_ENTRY = 7;
      TARGET_TYPE_SERVICE = 8; TARGET_TYPE_METHOD = 9;
    }
    optional CType ctype = 1;
    optional bool packed = 2;
    optional bool deprecated = 3;
    optional bool lazy = 5;
    optional JSType jstype = 6;
    optional bool weak = 10;
    optional bool unverified_lazy = 15;
    optional bool debug_redact = 16;
    optional OptionRetention retention = 17;
    repeated OptionTargetType targets = 19;
  }
  message OneofOptions {}
  message EnumOptions {
    optional bool allow_alias = 2;
    optional bool deprecated = 3;
    optional bool deprecated_legacy_json_field_conflicts = 6;
  }
  message EnumValueOptions {
    optional bool deprecated = 1;
    optional bool debug_redact = 3;
  }
  message ExtensionRangeOptions {
    message Declaration {
      optional int32 number = 1;
      optional string full_name = 2;
      optional string type = 3;
      optional bool reserved = 5;
      optional bool repeated = 6;
    }
    enum VerificationState { DECLARATION = 0; UNVERIFIED = 1; }
    repeated Declaration declaration = 2 [retention = RETENTION_SOURCE];
    optional VerificationState verification = 3 [retention = RETENTION_SOURCE];
  }
  message ServiceOptions { optional bool deprecated = 33; }
  message MethodOptions {
    enum IdempotencyLevel { IDEMPOTENCY_UNKNOWN = 0; NO_SIDE_EFFECTS = 1; IDEMPOTENT = 2; }
    optional bool deprecated = 33;
    optional IdempotencyLevel idempotency_level = 34;
  })";

const BuiltFile* build_standard_options() {
  SchemaTotals totals;
  auto file = read_file(standard_options, totals);
  BELLWETHER_ASSERT(file.has_value());
  detach_options(file->proto);
  auto built = build_with_imports(file->proto, {}, totals);
  BELLWETHER_ASSERT(built.has_value());
  return new BuiltFile(*std::move(built));
}

// The pool is never destroyed, because a worker may still use it while the process exits.
const pb::DescriptorPool& standard_pool() {
  static const BuiltFile* const built = build_standard_options();
  return *built->layer->pool;
}

const pb::FieldDescriptor* find_outwards(const pb::DescriptorPool& pool, const std::string& name,
                                         std::string scope, WalkBudget& budget) {
  if (name.starts_with('.')) return pool.FindExtensionByName(name.substr(1));
  while (budget.spend()) {
    if (const auto* extension = pool.FindExtensionByName(qualified(scope, name))) return extension;
    if (scope.empty()) break;
    const std::size_t dot = scope.rfind('.');
    scope.resize(dot == std::string::npos ? 0 : dot);
  }
  return nullptr;
}

}  // namespace

OptionTypes::OptionTypes(const pb::DescriptorPool& pool, const pb::Descriptor& kind)
    : pool_(pool),
      standard_(standard_pool().FindMessageTypeByName("standard." + std::string(kind.name()))),
      extended_(pool.FindMessageTypeByName(kind.full_name())),
      extended_by_meta_(standard_pool().FindMessageTypeByName(kind.full_name())) {}

const pb::FieldDescriptor* OptionTypes::find_by_number(int number) const {
  if (const auto* field = standard_->FindFieldByNumber(number)) return field;
  if (const auto* field = extended_ ? pool_.FindExtensionByNumber(extended_, number) : nullptr) return field;
  return standard_pool().FindExtensionByNumber(extended_by_meta_, number);
}

const pb::FieldDescriptor* OptionTypes::find_standard(const std::string& name) const {
  return standard_->FindFieldByName(name);
}

const pb::FieldDescriptor* OptionTypes::find_extension(const std::string& name, std::string scope,
                                                       WalkBudget& budget) const {
  const pb::FieldDescriptor* extension = find_outwards(pool_, name, scope, budget);
  return extension ? extension : find_outwards(standard_pool(), name, std::move(scope), budget);
}

}  // namespace bellwether::schema::protobuf
