# The Redis and Memcached ports of real nodes, by plain sockets. Each NAME_test.py is the test resp.NAME.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
foreach(name access bad_input blocking cache_collections caches cluster cluster_port convert large moves newer operators memcached restore outage long_outage
             budgets left_clients one_redis swaps swapdb slow_links splits tablets tool_results trust forced_home sentinel_port counts
             messages)
  add_test(NAME resp.${name} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
  set_tests_properties(resp.${name} PROPERTIES LABELS cluster TIMEOUT 180 ENVIRONMENT "BUILD_FOLDER=${CMAKE_BINARY_DIR}")
endforeach()
set_tests_properties(resp.moves PROPERTIES TIMEOUT 600)
set_tests_properties(resp.cache_collections resp.long_outage resp.slow_links PROPERTIES LABELS long TIMEOUT 600)
add_test(NAME resp.old_maps COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/old_maps_test.py RestartTest)
add_test(NAME resp.old_maps_long COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/old_maps_test.py ChangesTest)
add_test(NAME resp.export COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/export_test.py ExportTest)
add_test(NAME resp.export_long COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/export_test.py LongExportTest)
add_test(NAME resp.broken_links
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/broken_links_test.py MissedCopyTest SplitStreamTest)
add_test(NAME resp.cuts COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/broken_links_test.py CutTest)
add_test(NAME resp.sites COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/sites_test.py MergeTest)
add_test(NAME resp.sites_long COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/sites_test.py FailoverTest LinkTest)
set_tests_properties(resp.old_maps resp.export resp.broken_links resp.sites PROPERTIES LABELS cluster TIMEOUT 180 ENVIRONMENT "BUILD_FOLDER=${CMAKE_BINARY_DIR}")
set_tests_properties(resp.old_maps_long resp.export_long resp.cuts resp.sites_long PROPERTIES LABELS long TIMEOUT 600 ENVIRONMENT "BUILD_FOLDER=${CMAKE_BINARY_DIR}")
