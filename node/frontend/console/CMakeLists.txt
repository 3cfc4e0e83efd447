# The web console: its page, and the access rules for the data that it shows.
file(GLOB CONSOLE_SOURCES CONFIGURE_DEPENDS *.cc)
file(GLOB PAGE_FILES CONFIGURE_DEPENDS page/*)
set(embedded ${CMAKE_CURRENT_BINARY_DIR}/page_files.cc)
add_custom_command(OUTPUT ${embedded}
  COMMAND ${CMAKE_COMMAND} -DFOLDER=${CMAKE_CURRENT_SOURCE_DIR}/page -DOUT=${embedded}
          -P ${CMAKE_SOURCE_DIR}/cmake/embed_page.cmake
  DEPENDS ${PAGE_FILES} ${CMAKE_SOURCE_DIR}/cmake/embed_page.cmake VERBATIM)
# Compiled alone, so that a change of the page compiles nothing else.
set_source_files_properties(${embedded} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
henge_library(henge_console COLD SOURCES ${CONSOLE_SOURCES} ${embedded} DEPS henge_process absl::any_invocable absl::statusor
  PRIVATE_DEPS PkgConfig::HTTPLIB)
