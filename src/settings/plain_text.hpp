// settings/plain_text.hpp: a value or a name without what people and their editors put around it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/ascii.hpp"
#include "base/result.hpp"

namespace bellwether::settings {

// Without the blanks at its ends, also those that only web pages have.
std::string_view trimmed(std::string_view text);

// Trimmed, and without one pair of quotes around it.
std::string_view unquoted(std::string_view text);

// A list is parted by commas, semicolons or blanks.
std::vector<std::string_view> parts_of_list(std::string_view text);

using ascii::lower_case;

// Two names that a person may take for the same have the same key: --makeMasterOnError, make_master_on_error.
std::string name_key(std::string_view name);

// Returns 'text', as messages show what was typed. A secret or token in it is cut off.
std::string in_quotes(std::string_view text);

// Returns an error that quotes the text and continues with `why`.
std::unexpected<Error> bad_value(std::string_view text, const std::string& why);

}  // namespace bellwether::settings
