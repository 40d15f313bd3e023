#include "schema/protobuf/compatibility.hpp"

#include <cstdint>
#include <deque>
#include <set>
#include <string_view>
#include <utility>

#include "schema/protobuf/elements.hpp"
#include "schema/walk_budget.hpp"

namespace bellwether::schema::protobuf {
namespace {

// A field may change its type within a class. The numeric classes come first.
enum class FieldClass : std::uint8_t {
  varint,
  zigzag,
  fixed32,
  fixed64,
  float32,
  float64,
  bytes,
  map,
  message,
  group
};

FieldClass class_of(const pb::FieldDescriptor& field) {
  using Field = pb::FieldDescriptor;
  switch (field.type()) {
    case Field::TYPE_SINT32:
    case Field::TYPE_SINT64:
      return FieldClass::zigzag;
    case Field::TYPE_FIXED32:
    case Field::TYPE_SFIXED32:
      return FieldClass::fixed32;
    case Field::TYPE_FIXED64:
    case Field::TYPE_SFIXED64:
      return FieldClass::fixed64;
    case Field::TYPE_FLOAT:
      return FieldClass::float32;
    case Field::TYPE_DOUBLE:
      return FieldClass::float64;
    case Field::TYPE_STRING:
    case Field::TYPE_BYTES:
      return FieldClass::bytes;
    case Field::TYPE_MESSAGE:
      return is_map(field) ? FieldClass::map : FieldClass::message;
    case Field::TYPE_GROUP:
      return FieldClass::group;
    default:
      return FieldClass::varint;
  }
}

std::string_view name_less_package(const pb::Descriptor& type) {
  const std::size_t package_bytes = type.file()->package().size();
  return std::string_view(type.full_name()).substr(package_bytes == 0 ? 0 : package_bytes + 1);
}

bool have_same_class(const pb::FieldDescriptor& reader, const pb::FieldDescriptor& writer) {
  if (class_of(reader) != class_of(writer)) return false;
  if (is_map(reader)) {
    const pb::Descriptor& read = *reader.message_type();
    const pb::Descriptor& written = *writer.message_type();
    return have_same_class(*read.field(0), *written.field(0)) &&
           have_same_class(*read.field(1), *written.field(1));
  }
  return !reader.message_type() ||
         name_less_package(*reader.message_type()) == name_less_package(*writer.message_type());
}

std::string described_type(const pb::FieldDescriptor& field) {
  const pb::Descriptor* message = field.message_type();
  if (is_map(field)) {
    return "map<" + described_type(*message->field(0)) + ", " + described_type(*message->field(1)) + ">";
  }
  if (field.enum_type()) return "enum " + full_name_of(*field.enum_type());
  return std::string(field.type_name()) + (message ? " " + full_name_of(*message) : "");
}

std::string described_label(const pb::FieldDescriptor& field) {
  return field.is_repeated() ? "repeated" : field.is_required() ? "required" : "optional";
}

std::string described_field(const pb::FieldDescriptor& field) {
  return full_name_of(field) + " (field " + std::to_string(field.number()) + ")";
}

// The pairs of messages wait in a queue, so a long chain of types needs no stack. Each pair is compared once,
// which ends recursion (SR8).
class FileComparison {
 public:
  Result<std::vector<std::string>> run(FilePair files) {
    if (files.reader.package() != files.writer.package()) {
      report("the package is \"" + std::string(files.writer.package()) + "\" in the writer and \"" +
             std::string(files.reader.package()) + "\" in the reader; keep the package");
    }
    for (int index = 0; index < files.writer.message_type_count(); ++index) {
      match_declaration(files.reader, *files.writer.message_type(index));
    }
    for (; !waiting_.empty() && !has_enough(); waiting_.pop_front()) {
      const auto [reader, writer] = waiting_.front();
      if (!budget_.spend(static_cast<std::size_t>(1 + reader->field_count() + writer->field_count()))) {
        return invalid("the comparison " + *budget_.excess());
      }
      compare_messages(*reader, *writer);
    }
    return std::move(found_);
  }

 private:
  using MessagePair = std::pair<const pb::Descriptor*, const pb::Descriptor*>;

  void match_declaration(const pb::FileDescriptor& reader_file, const pb::Descriptor& writer) {
    if (is_map_entry(writer)) return;
    const pb::Descriptor* reader = reader_file.pool()->FindMessageTypeByName(
        qualified(std::string(reader_file.package()), std::string(name_less_package(writer))));
    if (!reader || reader->file() != &reader_file) {
      report(full_name_of(writer) + ": the writer declares this message, and the reader does not; keep it");
      return;
    }
    enqueue(*reader, writer);
    for (int index = 0; index < writer.nested_type_count(); ++index) {
      match_declaration(reader_file, *writer.nested_type(index));
    }
  }

  void compare_messages(const pb::Descriptor& reader, const pb::Descriptor& writer) {
    for (int index = 0; index < writer.field_count() && !has_enough(); ++index) {
      const pb::FieldDescriptor& written = *writer.field(index);
      const pb::FieldDescriptor* read = reader.FindFieldByNumber(written.number());
      if (read) {
        compare_fields(*read, written);
      } else if (written.is_required()) {
        report(described_field(written) +
               ": the writer requires this field, and the reader lacks it; keep it");
      }
      check_stays_in_oneof(reader, read, written);
    }
    for (int index = 0; index < reader.field_count() && !has_enough(); ++index) {
      const pb::FieldDescriptor& read = *reader.field(index);
      if (read.is_required() && !writer.FindFieldByNumber(read.number())) {
        report(described_field(read) +
               ": the reader requires this field, and the writer lacks it; make it optional");
      }
    }
    for (int index = 0; index < reader.real_oneof_decl_count() && !has_enough(); ++index) {
      check_moves_into(*reader.oneof_decl(index), writer);
    }
  }

  void compare_fields(const pb::FieldDescriptor& reader, const pb::FieldDescriptor& writer) {
    if (!have_same_class(reader, writer)) {
      report(described_field(reader) + ": the type is " + described_type(writer) + " in the writer and " +
             described_type(reader) + " in the reader; keep the type, or use a new field number");
      return;
    }
    const bool has_new_label =
        reader.is_repeated() != writer.is_repeated() || reader.is_required() != writer.is_required();
    if (has_new_label && (class_of(reader) < FieldClass::bytes || reader.is_required())) {
      report(described_field(reader) + ": the field is " + described_label(writer) + " in the writer and " +
             described_label(reader) + " in the reader; keep the label, or use a new field number");
    }
    const auto content_of = [](const pb::FieldDescriptor& field) {
      return is_map(field) ? field.message_type()->field(1)->message_type() : field.message_type();
    };
    if (content_of(reader)) enqueue(*content_of(reader), *content_of(writer));
  }

  void check_stays_in_oneof(const pb::Descriptor& reader, const pb::FieldDescriptor* read,
                            const pb::FieldDescriptor& written) {
    const pb::OneofDescriptor* oneof = written.real_containing_oneof();
    const pb::OneofDescriptor* remaining = oneof ? reader.FindOneofByName(oneof->name()) : nullptr;
    if (!remaining || !remaining->field(0)->real_containing_oneof()) return;
    if (read && read->real_containing_oneof() == remaining) return;
    report(described_field(written) + ": the oneof " + std::string(oneof->name()) +
           " has this field in the writer, and not in the reader; keep the field in the oneof");
  }

  // The writer may set a plain field together with any other, and the reader's oneof would keep only one of
  // them.
  void check_moves_into(const pb::OneofDescriptor& oneof, const pb::Descriptor& writer) {
    int old_fields = 0;
    const pb::FieldDescriptor* moved = nullptr;
    for (int index = 0; index < oneof.field_count(); ++index) {
      const pb::FieldDescriptor* written = writer.FindFieldByNumber(oneof.field(index)->number());
      if (!written) continue;
      ++old_fields;
      if (!written->real_containing_oneof()) moved = oneof.field(index);
    }
    if (!moved || old_fields < 2) return;
    report(described_field(*moved) + ": the reader's oneof " + std::string(oneof.name()) +
           " has this field and another that the writer may set with it; keep the field outside the oneof");
  }

  void enqueue(const pb::Descriptor& reader, const pb::Descriptor& writer) {
    if (seen_.emplace(&reader, &writer).second) waiting_.emplace_back(&reader, &writer);
  }
  bool has_enough() const { return found_.size() >= limits::incompatibilities_max; }
  void report(const std::string& incompatibility) {
    if (!has_enough()) found_.push_back(undisguised(incompatibility));
  }

  WalkBudget budget_;
  std::set<MessagePair> seen_;
  std::deque<MessagePair> waiting_;
  std::vector<std::string> found_;
};

}  // namespace

Result<std::vector<std::string>> find_incompatibilities(FilePair files) {
  return FileComparison().run(files);
}

}  // namespace bellwether::schema::protobuf
