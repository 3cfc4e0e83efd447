# The console in Debian's Chromium, on a real cluster.
# Debian's packages are only there for its own interpreter.
add_test(NAME console.page COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/page_test.py)
add_test(NAME console.caches COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/caches_test.py)
add_test(NAME console.sites COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/sites_test.py)
set_tests_properties(console.page console.caches console.sites PROPERTIES LABELS long TIMEOUT 300
  ENVIRONMENT "BUILD_FOLDER=${CMAKE_BINARY_DIR}")
