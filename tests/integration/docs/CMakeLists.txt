# Pages of docs/ whose commands are run as they stand, on the built programs.
find_package(Python3 REQUIRED COMPONENTS Interpreter)

function(henge_docs_test name label timeout)
  add_test(NAME docs.${name} COMMAND ${Python3_EXECUTABLE} -B ${ARGN} WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  # Where the system gives them no network of their own, they share the ports of the machine, also with nodes of other tests.
  set_tests_properties(docs.${name} PROPERTIES LABELS ${label} TIMEOUT ${timeout} RUN_SERIAL ON SKIP_RETURN_CODE 77
                       ENVIRONMENT "BUILD_FOLDER=${CMAKE_BINARY_DIR}")
endfunction()

henge_docs_test(of_follow check 60 follow_test.py)
henge_docs_test(quickstart cluster 120 follow.py ../../../docs/guide/quickstart.md)
henge_docs_test(cluster cluster 120 follow.py ../../../docs/guide/cluster.md)
henge_docs_test(coordination cluster 120 follow.py ../../../docs/guide/coordination.md)
# The tutorial builds a program.
henge_docs_test(tutorial long 600 follow.py ../../../docs/guide/tutorial.md)
henge_docs_test(howtos long 300 follow.py ../../../docs/guide/consistency.md ../../../docs/reference/logs.md ../../../docs/guide/upgrade.md
                ../../../docs/reference/other-languages.md)
