# The page's files become string literals of one source file, whenever one of them changes.
set(page index.html style.css icon.svg
  main.js router.js address.js names.js ask.js request.js login.js session.js sign_on.js permissions.js
  dom.js widgets.js forms.js words.js bytes.js json_text.js line_diff.js place.js plot.js samples.js
  picture.js rates.js history.js busiest.js problems.js
  schemas.js schema_text.js topic_schemas.js
  topics.js settings.js send.js messages.js message_pages.js message_table.js message_content.js decode.js
  groups.js queues.js queue_jobs.js queue_actions.js reset.js transactions.js keys.js services.js)
list(TRANSFORM page PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/page/ OUTPUT_VARIABLE page_paths)
set(embedded ${CMAKE_CURRENT_BINARY_DIR}/embedded.cpp)
add_custom_command(OUTPUT ${embedded}
  COMMAND ${CMAKE_COMMAND} -DOUTPUT=${embedded} "-DFILES=${page_paths}" -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
  DEPENDS ${page_paths} embed.cmake VERBATIM)
bellwether_layer(dashboard SOURCES files.cpp ${embedded})
