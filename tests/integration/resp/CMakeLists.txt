# The Redis and Memcached ports of real nodes, by plain sockets. Each NAME_test.py is the test resp.NAME.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
foreach(name access bad_input blocking caches cluster memcached outage long_outage)
  add_test(NAME resp.${name} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
  set_tests_properties(resp.${name} PROPERTIES LABELS cluster TIMEOUT 180 ENVIRONMENT "BUILD_FOLDER=${CMAKE_BINARY_DIR}")
endforeach()
set_tests_properties(resp.long_outage PROPERTIES LABELS long TIMEOUT 600)
