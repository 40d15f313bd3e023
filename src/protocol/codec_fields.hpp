// protocol/codec_fields.hpp: the two kinds of `io` (fields.hpp) for packets; for the codec's own sources only.
//
//   field(name, value, rule)       is always there. The type of the value says how it looks; see read_field() below
//   optional(name, value, rule)    is left out if the value is empty, 0 or false
//   defaulted(name, value)         is always written; if it is missing, the struct keeps its default
//   nullable(name, value)          is always there, as null for an empty std::optional
//   object(name, value)            is an object with the fields of the value
//   has(name, is_written)          says whether the field is there: the reader looks, the writer goes by `is_written`
//   body(bytes)                    are the bytes after the line, which are never copied
//
// Only the reader makes the checks that go beyond the types:
//
//   expect(holds, name, expected)  answers that the field is not what is expected
//   require(holds, what, hint)     answers with these two sentences
//   check(function, value)         calls the function, for a check or a sentence that the writer should not pay for
//
// Errors:  the reader keeps the first problem, in the order of the description, and the packet is dropped then.
// Threads: one.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "base/bytes.hpp"
#include "protocol/codec.hpp"
#include "protocol/fields.hpp"
#include "protocol/json_reader.hpp"
#include "protocol/json_writer.hpp"
#include "protocol/limits.hpp"
#include "protocol/packets.hpp"

namespace bellwether {

class PacketReader : public JsonReader {
 public:
  static constexpr bool reads = true;
  PacketReader(JsonReader line, const Bytes& body) : JsonReader(std::move(line)), body_(body) {}
  using JsonReader::has;
  using JsonReader::object;

  void field(std::string_view name, auto& value, auto... rule) { read_field(*this, name, value, rule...); }
  void optional(std::string_view name, auto& value, auto... rule) {
    if (has(name)) field(name, value, rule...);
  }
  void defaulted(std::string_view name, auto& value) { optional(name, value); }
  void nullable(std::string_view name, auto& value) {
    if (!is_null(name)) field(name, value);
  }
  void object(std::string_view name, auto& value) {
    PacketReader inner(object(name), body_);
    fields(inner, value);
  }
  bool has(std::string_view name, bool /*is_written*/) const { return has(name); }
  void body(Bytes& bytes) { bytes = body_; }
  void body(std::vector<Bytes>& pieces) {
    if (!body_.empty()) pieces.push_back(body_);
  }
  const Bytes& body() const { return body_; }

  void expect(bool holds, std::string_view name, std::string_view expected) {
    if (!holds) wrong_type(name, expected);
  }
  void require(bool holds, const char* what, const char* hint) {
    if (!holds) fail(what, hint);
  }
  void check(auto function, const auto& value) { function(*this, value); }

 private:
  const Bytes& body_;
};

class PacketWriter : public JsonWriter {
 public:
  static constexpr bool reads = false;
  // Begins the line after `front`. An empty `type` or `id` is left out.
  PacketWriter(std::string_view type, std::string_view id, std::string&& front)
      : JsonWriter(std::move(front)), has_id_(!id.empty()) {
    open_object();
    if (!type.empty()) word("type", type);
    if (has_id_) raw("id", id);
  }
  bool has_id() const { return has_id_; }
  EncodedPacket finish();  // adds "bytes" if there is a body

  void field(std::string_view name, const auto& value, auto... /*rule*/) { write_field(*this, name, value); }
  template <typename T>
  void optional(std::string_view name, const T& value, auto... /*rule*/) {
    if constexpr (requires { value.empty(); }) {
      if (!value.empty()) field(name, value);
    } else {
      if (value) field(name, value);
    }
  }
  void defaulted(std::string_view name, const auto& value) { field(name, value); }
  void nullable(std::string_view name, const auto& value) { field(name, value); }
  void object(std::string_view name, const auto& value) {
    open_object(name);
    fields(*this, value);
    close_object();
  }
  bool has(std::string_view /*name*/, bool is_written) const { return is_written; }
  void body(const Bytes& piece);
  void body(const std::vector<Bytes>& pieces);

  void expect(bool, std::string_view, std::string_view) {}
  void require(bool, const char*, const char*) {}
  void check(auto, const auto&) {}

 private:
  bool has_id_;
  std::vector<Bytes> body_;
  std::size_t body_bytes_ = 0;
};

// What the reader demands of a value beyond its type.
namespace rule {
struct Positive {};
struct Address {};
struct AtMost {
  std::uint64_t max;  // of a number, or of the bytes of a text
};
struct Numbers {
  std::string_view expected;  // what the answer to a wrong item calls the list
};
}  // namespace rule

// ---- how a value of each type looks. A type that only one packet has stands with that packet.

template <typename T>
concept WholeNumber = Is<T, std::uint32_t, std::uint64_t, NodeId, ProducerId, CallerId, TopicId>;

template <WholeNumber T>
void read_field(PacketReader& in, std::string_view name, T& value) {
  value = T{in.number<std::make_unsigned_t<T>>(name)};
}
template <WholeNumber T>
void read_field(PacketReader& in, std::string_view name, T& value, rule::Positive) {
  value = T{in.positive(name)};
}
inline void read_field(PacketReader& in, std::string_view name, std::uint64_t& value, rule::AtMost rule) {
  value = in.number_up_to(name, rule.max);
}
template <WholeNumber T>
void write_field(PacketWriter& out, std::string_view name, const T& value) {
  out.number(name, static_cast<std::uint64_t>(value));
}

inline void read_field(PacketReader& in, std::string_view name, bool& value) { value = in.flag(name); }
inline void write_field(PacketWriter& out, std::string_view name, bool value) { out.flag(name, value); }

inline void read_field(PacketReader& in, std::string_view name, std::string& value,
                       rule::AtMost rule = {JsonReader::text_bytes_max}) {
  value = in.text(name, rule.max);
}
inline void read_field(PacketReader& in, std::string_view name, std::string& value, rule::Address) {
  value = in.address(name);
}
inline void write_field(PacketWriter& out, std::string_view name, const std::string& value) {
  out.text(name, value);
}

// Members send a ballot as a list. Clients get it by object().
inline void read_field(PacketReader& in, std::string_view name, Ballot& value) { value = in.ballot(name); }
inline void write_field(PacketWriter& out, std::string_view name, const Ballot& value) {
  out.open_list(name).item(value.round).item(value.priority).item(number(value.id)).close_list();
}

// Any other struct is an object.
template <typename T>
void read_field(PacketReader& in, std::string_view name, T& value) {
  in.object(name, value);
}
template <typename T>
void write_field(PacketWriter& out, std::string_view name, const T& value) {
  out.object(name, value);
}

template <typename T>
void read_field(PacketReader& in, std::string_view name, std::optional<T>& value, auto... rule) {
  in.field(name, value.emplace(), rule...);
}
template <typename T>
void write_field(PacketWriter& out, std::string_view name, const std::optional<T>& value) {
  if (value) return out.field(name, *value);
  out.raw(name, "null");
}

// Lists have texts, numbers or objects.
inline void read_field(PacketReader& in, std::string_view name, std::vector<std::string>& texts) {
  texts = in.texts(name);
}
template <WholeNumber T>
void read_field(PacketReader& in, std::string_view name, std::vector<T>& numbers, rule::Numbers rule) {
  const auto items = in.numbers(name, rule.expected);
  numbers.reserve(items.size());
  for (const std::uint64_t item : items) numbers.push_back(T{item});
}
template <typename T>
void read_field(PacketReader& in, std::string_view name, std::vector<T>& objects) {
  in.objects(name, [&](const JsonReader& item) {
    PacketReader inner(item, in.body());
    fields(inner, objects.emplace_back());
  });
}
template <typename T>
void write_field(PacketWriter& out, std::string_view name, const std::vector<T>& items) {
  out.open_list(name);
  for (const T& item : items) {
    if constexpr (Is<T, std::string>) {
      out.item(std::string_view(item));
    } else if constexpr (WholeNumber<T> || Is<T, bool>) {
      out.item(static_cast<std::uint64_t>(item));
    } else {
      out.open_object();
      fields(out, item);
      out.close_object();
    }
  }
  out.close_list();
}

// ---- structs that packets of several files have

void fields(auto& io, Is<Ballot> auto& ballot) {
  io.field("round", ballot.round, rule::AtMost{limits::ballot_round_max});
  io.field("priority", ballot.priority);
  io.field("id", ballot.id);
}

void fields(auto& io, Is<LeaderInfo> auto& leader) {
  io.field("id", leader.id);
  io.field("address", leader.address, rule::Address{});
}

void fields(auto&, Is<LeaderRequest, SnapshotRequest, StatusRequest, MembersRequest, Done, Removed> auto&) {}

// ---- the table of all packets. A new packet needs a function `fields` and a row, both in the file of its kind.

struct PacketOptions {
  bool takes_body = false;  // other packets are refused if they come with one
  // Of two packets with one "type", this one is meant if the line has this field.
  std::string_view known_by = {};
  // A packet for which the function returns true has this type instead.
  std::string_view newer_type = {};
  bool (*is_newer)(const Packet&) = nullptr;
};

struct PacketRow : PacketOptions {
  std::string_view type;
  std::size_t place;  // counts the kinds of Packet, and then those of Message
  Packet (*read)(PacketReader& in);
  void (*write)(PacketWriter& out, const Packet& packet);
};

// Returns the index of T in the variant, or the variant's size if T is none of its kinds.
template <typename T, typename... Kinds>
constexpr std::size_t index_in(std::type_identity<std::variant<Kinds...>>) {
  constexpr bool matches[] = {std::is_same_v<T, Kinds>..., true};
  std::size_t index = 0;
  while (!matches[index]) ++index;
  return index;
}

template <typename T>
constexpr PacketRow packet_row(std::string_view type, PacketOptions options = {}) {
  constexpr std::size_t index = index_in<T>(std::type_identity<PacketVariant>{});
  constexpr bool is_message = index == std::variant_size_v<PacketVariant>;
  const auto read = [](PacketReader& in) {
    T value;
    fields(in, value);
    return Packet{std::move(value)};
  };
  const auto write = [](PacketWriter& out, const Packet& packet) {
    if constexpr (is_message) {
      fields(out, std::get<T>(std::get<Message>(packet)));
    } else {
      fields(out, std::get<T>(packet));
    }
  };
  const std::size_t place = is_message ? index + index_in<T>(std::type_identity<Message>{}) : index;
  return {options, type, place, read, write};
}

std::span<const PacketRow> link_rows();
std::span<const PacketRow> request_rows();
std::span<const PacketRow> answer_rows();
std::span<const PacketRow> message_rows();

}  // namespace bellwether
