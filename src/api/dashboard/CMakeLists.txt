# The page's files become string literals of one source file, whenever one of them changes.
set(page index.html style.css icon.svg main.js ask.js dom.js words.js picture.js plot.js rates.js history.js login.js logs.js place.js store.js tail.js append.js)
list(TRANSFORM page PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/page/ OUTPUT_VARIABLE page_paths)
set(embedded ${CMAKE_CURRENT_BINARY_DIR}/embedded.cpp)
add_custom_command(OUTPUT ${embedded}
  COMMAND ${CMAKE_COMMAND} -DOUTPUT=${embedded} "-DFILES=${page_paths}" -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
  DEPENDS ${page_paths} embed.cmake VERBATIM)
bellwether_layer(dashboard SOURCES files.cpp ${embedded})
