/// @file
/// The version of the headers, which is also that of the programs and of the packages.
#pragma once

/// Rises when a program may have to be changed or built again. It is the number in the name of the shared library.
#define BELLWETHER_VERSION_MAJOR 0
/// Rises when something is added. A program runs with the library that it was built with, and with each later one of that major version.
#define BELLWETHER_VERSION_MINOR 5
/// Rises when only faults are mended.
#define BELLWETHER_VERSION_PATCH 0
