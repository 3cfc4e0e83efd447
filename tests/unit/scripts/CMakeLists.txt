# The checks of the source tree, as tests, and the tests of the checks: each check must fail on a planted violation.
find_package(Python3 REQUIRED COMPONENTS Interpreter)

function(henge_check name timeout)
  add_test(NAME check.${name} COMMAND ${ARGN} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(check.${name} PROPERTIES LABELS check TIMEOUT ${timeout})
endfunction()

henge_check(tree 180 ${Python3_EXECUTABLE} scripts/check)
# It is the longest test of the default suite, so it begins first.
set_tests_properties(check.tree PROPERTIES COST 55)
henge_check(headers 3600 ${Python3_EXECUTABLE} scripts/dev/check_headers ${CMAKE_BINARY_DIR})
# Its first run in a build folder takes half an hour on two slow cores, so only .ci/run --full runs it.
set_tests_properties(check.headers PROPERTIES PROCESSORS 2 LABELS release)

# The pages that scripts/dev/reference writes. The first of them also alone, since it changes most often.
henge_check(reference 60 /usr/bin/python3 scripts/dev/reference --check --build ${CMAKE_BINARY_DIR})
henge_check(configuration 60 sh -c "$<TARGET_FILE:henged> --print-reference | diff -u docs/reference/configuration.md -")

file(GLOB SELF_TESTS CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *_test.py)
foreach(script ${SELF_TESTS})
  string(REPLACE "_test.py" "" name ${script})
  henge_check(of_${name} 120 ${Python3_EXECUTABLE} tests/unit/scripts/${script})
  set_tests_properties(check.of_${name} PROPERTIES ENVIRONMENT "BUILD_FOLDER=${CMAKE_BINARY_DIR};CXX=${CMAKE_CXX_COMPILER}")
endforeach()
# They need the linters, which the default suite doesn't install.
set_tests_properties(check.of_tools check.of_lint PROPERTIES LABELS lint)

# Each whole library must link with only what it declares. A reference to a folder above it then does not resolve.
add_custom_target(link_tests)
add_dependencies(default_tests link_tests)
foreach(library henge_base henge_model henge_runtime henge_process henge_storage henge_coordinator henge_replica henge_membership
        henge_wire henge_config henge_real henge_console henge_node henge_frontend henge_client_decisions henge_client henge_autoscale
        henge_membership_model henge_node_model henge_redis_model henge_replica_model henge_sequencer_model henge_site_model
        henge_storage_model)
  add_executable(linktest_${library} link_main.cc)
  target_link_libraries(linktest_${library} PRIVATE $<LINK_LIBRARY:WHOLE_ARCHIVE,${library}>)
  add_dependencies(link_tests linktest_${library})
  henge_check(link_${library} 60 $<TARGET_FILE:linktest_${library}>)
endforeach()
