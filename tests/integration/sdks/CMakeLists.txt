# The suite of all SDKs, for the two that need no further toolchain. Each NAMETest of sdk_test.py is the test
# sdks.LANGUAGE.NAME.
henge_program(cpp_caller COLD SOURCES cpp/caller_main.cc cpp/caller.cc cpp/calls.cc cpp/several_keys.cc
              DEPS henge_client nlohmann_json::nlohmann_json)

function(henge_sdk_cases language label)
  foreach(name ${ARGN})
    # The packages of Debian are only there for its own interpreter.
    add_test(NAME sdks.${language}.${name}
             COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/sdk_test.py ${language} ${name}Test)
    set_tests_properties(sdks.${language}.${name} PROPERTIES LABELS ${label} TIMEOUT 300
                         ENVIRONMENT "BUILD_FOLDER=${CMAKE_BINARY_DIR}")
  endforeach()
endfunction()

henge_sdk_cases(cpp cluster Calls Service Behaviour Context Token LaggingNode Certificate Balancer Load Blocking
                BlockingToken Command Transaction)
henge_sdk_cases(cpp long Cut Partition Fault)
henge_sdk_cases(python cluster Calls Service Behaviour Context Token LaggingNode Certificate Balancer Cut Partition
                BlockingToken Transaction)
henge_sdk_cases(python long Load Blocking Fault)
henge_sdk_cases(asyncio cluster Calls Service Behaviour Transaction)
henge_sdk_cases(asyncio long Context Token LaggingNode Certificate Balancer Load Blocking BlockingToken Cut Partition Fault)
