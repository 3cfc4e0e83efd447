# The Python SDK on real nodes. Each NAME_test.py is the test python.NAME.
foreach(name bad_input calls coordination distance faults late_calls latency left_client owners
        packages ranges relayed secrets servers several_keys shop throttled_delete transactions transactions_redis
        transactions_sites update_plan)
  add_test(NAME python.${name}
           COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
  set_tests_properties(python.${name} PROPERTIES LABELS cluster TIMEOUT 240 ENVIRONMENT "BUILD_FOLDER=${CMAKE_BINARY_DIR}")
endforeach()
set_tests_properties(python.transactions PROPERTIES TIMEOUT 480)
set_tests_properties(python.throttled_delete PROPERTIES LABELS long TIMEOUT 900)
# These fetch packages.
set_tests_properties(python.packages python.shop PROPERTIES LABELS long TIMEOUT 1200)
