# `henge chaos` as people use it.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
function(chaos_test name label python file)
  add_test(NAME chaos.${name} COMMAND ${python} -B ${CMAKE_CURRENT_SOURCE_DIR}/${file} ${ARGN})
  set_tests_properties(chaos.${name} PROPERTIES LABELS ${label} TIMEOUT 600 ENVIRONMENT "BUILD_FOLDER=${CMAKE_BINARY_DIR}")
endfunction()

chaos_test(histories cluster ${Python3_EXECUTABLE} histories_test.py)
chaos_test(by_hand cluster ${Python3_EXECUTABLE} by_hand_test.py)
chaos_test(porcupine chaos ${Python3_EXECUTABLE} drills_test.py PorcupineTest)
chaos_test(redis chaos ${Python3_EXECUTABLE} drills_test.py RedisTest)
chaos_test(forgetful_nodes chaos ${Python3_EXECUTABLE} drills_test.py ForgetfulNodesTest)
# The other drills are those of PorcupineTest and of tests/chaos.
foreach(drill kill kill_all pause isolate one_way flapping slow_link full_disk wiped_disk old_disk clock_jump
              rolling_restart blackouts growth random everything)
  chaos_test(drill.${drill} chaos ${Python3_EXECUTABLE} drills_test.py DrillTest.test_${drill})
endforeach()
foreach(drill wan site_split site_loss site_return site_triangle)
  chaos_test(drill.${drill} chaos ${Python3_EXECUTABLE} drills_test.py SiteDrillTest.test_${drill})
endforeach()
# Debian's packages are only there for its own interpreter.
chaos_test(report long /usr/bin/python3 report_test.py)
