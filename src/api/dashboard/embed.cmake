# cmake -DOUTPUT=embedded.cpp -DFILES=... -P embed.cmake: writes the source file that holds these files.
set(type_html "text/html; charset=utf-8")
set(type_css "text/css; charset=utf-8")
set(type_js "text/javascript; charset=utf-8")
set(type_svg "image/svg+xml")

set(rows)
list(LENGTH FILES count)
foreach(file IN LISTS FILES)
  file(READ ${file} text)
  string(FIND "${text}" ")~page~\"" delimiter)
  if(NOT delimiter EQUAL -1)
    message(FATAL_ERROR "${file} holds the end of the literal that it is to be put into")
  endif()
  get_filename_component(name ${file} NAME)
  string(REGEX MATCH "[a-z]+$" kind ${name})
  set(path "/dashboard/${name}")
  if(name STREQUAL "index.html")
    set(path "/")
  endif()
  string(APPEND rows "    File{\"${path}\", \"${type_${kind}}\", R\"~page~(${text})~page~\"},\n")
endforeach()

file(WRITE ${OUTPUT} "#include <array>

#include \"api/dashboard/files.hpp\"

namespace bellwether::dashboard {

std::span<const File> files() {
  static constexpr std::array<File, ${count}> all = {{
${rows}  }};
  return all;
}

}  // namespace bellwether::dashboard
")
