# The Redis port, judged by other people's programs. These tests need `scripts/setup redis`, and fetch packages.
# Each NAME_test.py is the test redis.NAME.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
file(GLOB REDIS_TESTS CONFIGURE_DEPENDS *_test.py)
foreach(file IN LISTS REDIS_TESTS)
  string(REGEX REPLACE ".*/(.*)_test\\.py$" "redis.\\1" name ${file})
  add_test(NAME ${name} COMMAND ${Python3_EXECUTABLE} -B ${file})
  set_tests_properties(${name} PROPERTIES LABELS redis TIMEOUT 600 ENVIRONMENT "BUILD_FOLDER=${CMAKE_BINARY_DIR}")
endforeach()
add_test(NAME redis.suite_stress COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/suite_test.py)
set_tests_properties(redis.suite_stress PROPERTIES LABELS long TIMEOUT 7200
  ENVIRONMENT "BUILD_FOLDER=${CMAKE_BINARY_DIR};STRESS=1")
set_tests_properties(redis.job_queues redis.job_queue_outages redis.job_queue_sites redis.large_collections
  PROPERTIES LABELS long TIMEOUT 1800)
set_tests_properties(redis.suite PROPERTIES TIMEOUT 1200)
