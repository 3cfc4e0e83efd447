# The operators' tools on real clusters, as people use them: also on a terminal.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME tools COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/tools_test.py)
set_tests_properties(tools PROPERTIES LABELS cluster TIMEOUT 180 ENVIRONMENT "BUILD_FOLDER=${CMAKE_BINARY_DIR}")
add_test(NAME tools.data COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/data_test.py)
set_tests_properties(tools.data PROPERTIES LABELS cluster TIMEOUT 180 ENVIRONMENT "BUILD_FOLDER=${CMAKE_BINARY_DIR}")
add_test(NAME tools.files COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/files_test.py)
set_tests_properties(tools.files PROPERTIES LABELS cluster TIMEOUT 180 ENVIRONMENT "BUILD_FOLDER=${CMAKE_BINARY_DIR}")
