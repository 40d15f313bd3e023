// schema/protobuf/disguise.hpp: gives libprotobuf stand-ins for names that it refuses, although they do not affect the wire
// format (SR10). A stand-in is the name with a mark in it, which `undisguised` removes before anybody sees the name.
//
//   mark H             a hyphen
//   mark N             nothing; it hides a digit at the start of a name, or a word that the parser checks
//   mark U, 16 digits  nothing; it tells a field or an enum's value from others that the library takes for the same
//
// Threads: no state.
#pragma once

#include <string>
#include <string_view>

namespace bellwether::schema::protobuf {

// A source that contains the mark is refused. The mark survives the parser's derivation of an entry type's name.
constexpr std::string_view disguise_mark = "Zq7Xw9k";

// Returns a file's text, or a dotted name, with stand-ins for what Confluent's parser accepts and libprotobuf's does not.
// A list as an option's value is put into braces, so that it parses, but cannot be interpreted.
std::string disguised_text(std::string_view text);

// `owner` is the simple name of the message or the enum. Two members get the same stand-in only if they have the same name.
std::string disguised_member(std::string_view owner, std::string_view name);

inline bool is_disguised(std::string_view text) { return text.contains(disguise_mark); }
std::string undisguised(std::string_view text);

}  // namespace bellwether::schema::protobuf
