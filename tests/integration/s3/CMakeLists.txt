# Backups of real nodes to an object store on loopback.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
foreach(name backups seaweed)
  add_test(NAME s3.${name} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
  set_tests_properties(s3.${name} PROPERTIES LABELS cluster TIMEOUT 600 ENVIRONMENT "BUILD_FOLDER=${CMAKE_BINARY_DIR}")
endforeach()
# It fetches SeaweedFS.
set_tests_properties(s3.seaweed PROPERTIES LABELS long)
