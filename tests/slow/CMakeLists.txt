# ctest learns the names of GoogleTest only when it runs. So it reads the list itself, in this last directory.
set_property(DIRECTORY PROPERTY TEST_INCLUDE_FILES ${CMAKE_CURRENT_SOURCE_DIR}/label.cmake)
