#include <cstdio>

#include "text.hpp"

int main() { return std::puts(formatted_text().c_str()) < 0 ? 1 : 0; }
