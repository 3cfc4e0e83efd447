# Backups of real nodes to an object store on loopback.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
foreach(name backups downloads minio outages seaweed)
  add_test(NAME s3.${name} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
  set_tests_properties(s3.${name} PROPERTIES LABELS cluster TIMEOUT 600 ENVIRONMENT "BUILD_FOLDER=${CMAKE_BINARY_DIR}")
endforeach()
# They move much data, wait for outages to end, or fetch their server.
set_tests_properties(s3.downloads s3.minio s3.outages s3.seaweed PROPERTIES LABELS long)
