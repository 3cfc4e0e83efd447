# The two promises of docs/guide/upgrade.md, tried with what scripts/dev/pin-release has recorded of each release.
find_package(Python3 REQUIRED COMPONENTS Interpreter)

function(henge_releases_test name label)
  add_test(NAME releases.${name} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
  set_tests_properties(releases.${name} PROPERTIES LABELS ${label} TIMEOUT 480
                       ENVIRONMENT "BUILD_FOLDER=${CMAKE_BINARY_DIR};CXX=${CMAKE_CXX_COMPILER};SANITIZER=${HENGE_SANITIZER}")
endfunction()

henge_releases_test(stored cluster)
henge_releases_test(interface cluster)
henge_releases_test(examples consumer)
# It fetches Flask.
henge_releases_test(shop long)
