# What deploy/ holds, by itself and on real nodes.
find_package(Python3 REQUIRED COMPONENTS Interpreter)

function(henge_deploy_test name label timeout)
  add_test(NAME deploy.${name} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
  set_tests_properties(deploy.${name} PROPERTIES LABELS ${label} TIMEOUT ${timeout}
                       ENVIRONMENT "BUILD_FOLDER=${CMAKE_BINARY_DIR}")
endfunction()

henge_deploy_test(files check 30)
henge_deploy_test(autoscale check 60)
henge_deploy_test(certificates check 60)
henge_deploy_test(series cluster 120)
henge_deploy_test(signals cluster 240)
henge_deploy_test(prometheus long 300)
henge_deploy_test(helm long 2400)
# It needs docker-compose, but no engine, and the YAML package that this brings for Debian's own interpreter.
set(Python3_EXECUTABLE /usr/bin/python3)
henge_deploy_test(compose_sites long 300)
