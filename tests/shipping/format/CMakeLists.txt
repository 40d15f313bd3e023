# A program and a shared library that use std::format, linked as the project's own are. runtime_test.py builds them.
cmake_minimum_required(VERSION 4.4)
project(format LANGUAGES CXX)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
include(../../../packaging/runpath.cmake)
include(../../../packaging/library/runtime.cmake)

add_library(text OBJECT text.cpp)

add_executable(program main.cpp $<TARGET_OBJECTS:text>)
target_link_options(program PRIVATE LINKER:-rpath,${linked_runpath})

add_library(library SHARED $<TARGET_OBJECTS:text>)
link_against_debians_runtime(library)
