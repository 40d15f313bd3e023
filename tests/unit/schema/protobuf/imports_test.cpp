#include <google/protobuf/timestamp.pb.h>

#include "files.hpp"

namespace bellwether::schema::protobuf::imports_test {
namespace {

using namespace files;
using testing::HasSubstr;

std::string user_of(const std::string& path, const std::string& type) {
  return proto3("import \"" + path + "\"; message M { " + type + " x = 1; }");
}

std::string uploaded(const pb::FileDescriptor& file) {
  pb::FileDescriptorProto proto;
  file.CopyTo(&proto);
  return to_base64(proto.SerializeAsString());
}

TEST(ProtobufImports, TheFilesThatClientsNeverUploadAreBuiltIn) {
  const std::vector<std::pair<std::string, std::string>> google_protobuf = {
      {"any", "Any"},
      {"api", "Api"},
      {"descriptor", "FileDescriptorSet"},
      {"duration", "Duration"},
      {"empty", "Empty"},
      {"field_mask", "FieldMask"},
      {"source_context", "SourceContext"},
      {"struct", "Struct"},
      {"timestamp", "Timestamp"},
      {"type", "Type"},
      {"wrappers", "BytesValue"}};
  const std::vector<std::pair<std::string, std::string>> google_type = {{"calendar_period", "CalendarPeriod"},
                                                                        {"color", "Color"},
                                                                        {"date", "Date"},
                                                                        {"datetime", "TimeZone"},
                                                                        {"dayofweek", "DayOfWeek"},
                                                                        {"decimal", "Decimal"},
                                                                        {"expr", "Expr"},
                                                                        {"fraction", "Fraction"},
                                                                        {"interval", "Interval"},
                                                                        {"latlng", "LatLng"},
                                                                        {"localized_text", "LocalizedText"},
                                                                        {"money", "Money"},
                                                                        {"month", "Month"},
                                                                        {"phone_number", "PhoneNumber"},
                                                                        {"postal_address", "PostalAddress"},
                                                                        {"quaternion", "Quaternion"},
                                                                        {"timeofday", "TimeOfDay"}};
  const std::vector<std::pair<std::string, std::string>> confluent = {{"meta", "Meta"},
                                                                      {"type/decimal", "type.Decimal"},
                                                                      {"types/decimal", "type.Decimal"},
                                                                      {"type/variant", "type.Variant"},
                                                                      {"types/variant", "type.Variant"}};
  for (const auto& [file, type] : google_protobuf) {
    EXPECT_EQ(refusal_of(user_of("google/protobuf/" + file + ".proto", "google.protobuf." + type)),
              "accepted");
  }
  for (const auto& [file, type] : google_type) {
    EXPECT_EQ(refusal_of(user_of("google/type/" + file + ".proto", "google.type." + type)), "accepted");
  }
  for (const auto& [file, type] : confluent) {
    EXPECT_EQ(refusal_of(user_of("confluent/" + file + ".proto", "confluent." + type)), "accepted");
  }
}

TEST(ProtobufImports, TheProgramsOwnMessagesAreNotBuiltIn) {
  // Generated code registers its file in this way.
  static const std::string own =
      *from_base64(handmade(R"(name: "google/protobuf/own.proto" message_type { name: "Own" })"));
  if (!pb::DescriptorPool::generated_pool()->FindFileByName("google/protobuf/own.proto")) {
    pb::DescriptorPool::InternalAddGeneratedFile(own.data(), static_cast<int>(own.size()));
  }
  ASSERT_NE(pb::DescriptorPool::generated_pool()->FindMessageTypeByName("Own"), nullptr);
  EXPECT_THAT(refusal_of(user_of("google/protobuf/own.proto", "Own")), HasSubstr("is not built in"));
}

TEST(ProtobufImports, AnImportIsTextOrADescriptorWithAnyName) {
  const std::string inner = proto3("package a; message Inner { int32 n = 1; }");
  const std::string outer = proto3(R"(import public "inner.proto";)");
  const std::string text = user_of("outer.proto", "a.Inner");
  const Imports texts = {{"inner.proto", inner}, {"outer.proto", outer}};
  const Imports descriptors = {{"inner.proto", Client(inner).descriptor()},
                               {"outer.proto", Client(outer, {texts[0]}).descriptor()}};
  EXPECT_EQ(form_of(text, texts), form_of(text, descriptors));
  EXPECT_EQ(parsed(text, descriptors)->decode({"\0\x0a\x02\x08\x07", 5}).json, R"({"x":{"n":7}})");
  EXPECT_EQ(refusal_of(user_of("default", "a.Inner"), {{"default", inner}}), "accepted");
}

// confluent-kafka for Python did so by default in its older releases, and still does with
// skip.known.types=False.
TEST(ProtobufImports, AClientMayUploadWellKnownFiles) {
  const Imports imports = {
      {"google/protobuf/timestamp.proto", parsed(uploaded(*pb::Timestamp::descriptor()->file()))->text()},
      {"google/protobuf/descriptor.proto", parsed(uploaded(*pb::FileOptions::descriptor()->file()))->text()}};
  const std::string text = user_of("google/protobuf/timestamp.proto", "google.protobuf.Timestamp") +
                           R"(import "confluent/meta.proto"; import "google/type/interval.proto";
                              option (confluent.file_meta).doc = "d";)";
  EXPECT_EQ(form_of(text, imports), form_of(text));
  EXPECT_EQ(parsed(text, imports)->decode({"\0\x0a\0", 3}).json, R"({"x":"1970-01-01T00:00:00Z"})");
}

TEST(ProtobufImports, AnErrorNamesTheImport) {
  const std::string text = proto3(R"(import "a.proto";)");
  EXPECT_EQ(refusal_of(text), R"(the import "a.proto" is not built in; add a reference with this name)");
  EXPECT_THAT(refusal_of(text, {{"a.proto", "message {"}}),
              HasSubstr(R"(in the import "a.proto": line 1, column 9)"));
  EXPECT_THAT(refusal_of(text, {{"a.proto", proto3("message A { B b = 1; }")}}),
              HasSubstr(R"(in the import "a.proto": A.b: "B" is not defined)"));
  EXPECT_THAT(refusal_of(text, {{"b.proto", text}, {"a.proto", proto3(R"(import "b.proto";)")}}),
              HasSubstr(R"("a.proto" imports itself)"));
  EXPECT_THAT(refusal_of(text + "message A {}", {{"a.proto", "message A {}"}}), HasSubstr("already defined"));
}

}  // namespace
}  // namespace bellwether::schema::protobuf::imports_test
