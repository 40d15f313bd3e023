// The program and the shared library of this folder both format this text.
#pragma once

#include <string>

std::string formatted_text();
