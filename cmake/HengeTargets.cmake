include(GoogleTest)

# Gives a target a precompiled header (henge_pch if none is named) and, if it is COLD, less optimisation.
function(henge_compile_as name pch cold)
  if(NOT pch)
    set(pch henge_pch)
  endif()
  target_precompile_headers(${name} REUSE_FROM ${pch})
  if(pch STREQUAL "henge_test_pch")
    # GCC uses the header only with the macros that it was made with. On Debian 13, gRPC and GoogleTest bring some.
    target_compile_options(${name} PRIVATE ${HENGE_TEST_OPTIONS}
                           $<FILTER:$<TARGET_PROPERTY:${pch},COMPILE_OPTIONS>,INCLUDE,^-D>)
  elseif(cold)
    target_compile_options(${name} PRIVATE ${HENGE_COLD_OPTIONS})
  endif()
endfunction()

# henge_library(NAME [COLD] [PCH target] SOURCES ... DEPS ... [PRIVATE_DEPS ...]): a static library. COLD: no request
# runs through it.
function(henge_library name)
  cmake_parse_arguments(ARG "COLD" "PCH" "SOURCES;DEPS;PRIVATE_DEPS" ${ARGN})
  if(NOT ARG_SOURCES)
    message(FATAL_ERROR "${name} has no sources")
  endif()
  add_library(${name} STATIC ${ARG_SOURCES})
  target_link_libraries(${name} PUBLIC ${ARG_DEPS} PRIVATE ${ARG_PRIVATE_DEPS})
  henge_compile_as(${name} "${ARG_PCH}" ${ARG_COLD})
endfunction()

# henge_model_library(NAME [COLD] DEPS ...): the library of the directory model beside the caller.
function(henge_model_library name)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS model/*.cc)
  henge_library(${name} SOURCES ${sources} ${ARGN})
endfunction()

# henge_sources_without_model(VARIABLE): all other sources in and below the caller's directory.
function(henge_sources_without_model variable)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.cc)
  list(FILTER sources EXCLUDE REGEX "^model/")
  set(${variable} ${sources} PARENT_SCOPE)
endfunction()

# henge_program(NAME [COLD] [PCH target] SOURCES ... DEPS ...): a program with a main() of its own.
function(henge_program name)
  cmake_parse_arguments(ARG "COLD" "PCH" "SOURCES;DEPS" ${ARGN})
  add_executable(${name} ${ARG_SOURCES})
  target_link_libraries(${name} PRIVATE ${ARG_DEPS})
  henge_compile_as(${name} "${ARG_PCH}" ${ARG_COLD})
endfunction()

# henge_benchmark(NAME ...): as henge_program, for a program that no test runs. Only the target `benchmarks` builds it.
add_custom_target(benchmarks)
function(henge_benchmark name)
  henge_program(${name} ${ARGN})
  set_target_properties(${name} PROPERTIES EXCLUDE_FROM_ALL ON)
  add_dependencies(benchmarks ${name})
endfunction()

# henge_test_library(NAME SOURCES ... DEPS ...): a library for several test binaries.
function(henge_test_library name)
  henge_library(${name} PCH henge_test_pch ${ARGN})
  target_link_libraries(${name} PUBLIC GTest::gmock)
endfunction()

# The targets of the sanitizer builds. henge_tests: the unit and contract tests, without the programs that users run.
# henge_thread_tests: the tests labelled "threads". They start threads of ours; only such tests can show a race.
# henge_node_tests: henge_tests without those of the tools and of the simulator itself, which have the label "tools" there.
add_custom_target(henge_tests)
add_custom_target(henge_node_tests)
add_custom_target(henge_thread_tests)

# What scripts/test builds: for the tests that are scripts, and for the whole default suite. For a pattern it looks
# the names up in the sources that test_sources.txt lists.
add_custom_target(script_test_programs)
add_dependencies(script_test_programs programs cpp_caller)
add_custom_target(default_tests)
add_dependencies(default_tests script_test_programs henge-sim)
file(WRITE ${CMAKE_BINARY_DIR}/test_sources.txt "")

# henge_test(NAME [OPTIMIZED] SOURCES ... DEPS ... [LABELS ...] [TIMEOUT seconds]): one gtest binary, whose tests ctest
# knows. OPTIMIZED: the tests themselves compute much. Each test source has a namespace with the name of its file, so
# that several sources can be compiled as one. SWEEPS PATTERN...: these tests get the label sweep instead.
function(henge_test name)
  cmake_parse_arguments(ARG "OPTIMIZED" "TIMEOUT" "SOURCES;DEPS;LABELS;SWEEPS" ${ARGN})
  set(pch henge_test_pch)
  if(ARG_OPTIMIZED)
    set(pch henge_pch)
  endif()
  henge_program(${name} COLD PCH ${pch} SOURCES ${ARG_SOURCES} DEPS ${ARG_DEPS} GTest::gmock GTest::gtest_main)
  if(NOT ARG_TIMEOUT)
    set(ARG_TIMEOUT 60)
  endif()
  if(HENGE_SANITIZER)
    math(EXPR ARG_TIMEOUT "${ARG_TIMEOUT} * 10")
  endif()
  if(NOT ARG_LABELS)
    set(ARG_LABELS unit)
  endif()
  if(NOT ARG_LABELS MATCHES "^(model|fuzz|chaos|long)$")
    add_dependencies(default_tests ${name})
  endif()
  foreach(source IN LISTS ARG_SOURCES)
    get_filename_component(source ${source} ABSOLUTE)
    file(APPEND ${CMAKE_BINARY_DIR}/test_sources.txt "${name} ${source}\n")
  endforeach()
  if(ARG_LABELS MATCHES "^(unit|contract|threads)")
    add_dependencies(henge_tests ${name})
    if(NOT CMAKE_CURRENT_SOURCE_DIR MATCHES "/tests/unit/(tools|sim)")
      add_dependencies(henge_node_tests ${name})
    elseif(HENGE_SANITIZER STREQUAL "address")
      set(ARG_LABELS tools)
    endif()
  endif()
  if(ARG_LABELS STREQUAL "threads")
    add_dependencies(henge_thread_tests ${name})
  endif()
  set(others)
  if(ARG_SWEEPS)
    list(JOIN ARG_SWEEPS ":" sweeps)
    set(others TEST_FILTER -${sweeps})
    gtest_discover_tests(${name} DISCOVERY_MODE PRE_TEST TEST_FILTER ${sweeps} PROPERTIES TIMEOUT 600 LABELS sweep)
  endif()
  gtest_discover_tests(${name} DISCOVERY_MODE PRE_TEST ${others} PROPERTIES TIMEOUT ${ARG_TIMEOUT} LABELS "${ARG_LABELS}")
endfunction()
