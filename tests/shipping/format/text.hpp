// What the program and the shared library of this folder format.
#pragma once

#include <string>

std::string formatted_text();
