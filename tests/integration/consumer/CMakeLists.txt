# The SDK as another project uses it: installed, found by find_package, built with an example, and run on a node.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME consumer COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/consumer_test.py)
set_tests_properties(consumer PROPERTIES LABELS consumer TIMEOUT 300
                     ENVIRONMENT "BUILD_FOLDER=${CMAKE_BINARY_DIR};CXX=${CMAKE_CXX_COMPILER};SANITIZER=${HENGE_SANITIZER}")

# The client API from another language.
add_test(NAME python_client
         COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/../python/interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/python_client_test.py)
set_tests_properties(python_client PROPERTIES LABELS consumer TIMEOUT 120 ENVIRONMENT "BUILD_FOLDER=${CMAKE_BINARY_DIR}")
