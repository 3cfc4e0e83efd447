# Precompiled headers, made once for each kind of target. They hold only the standard library and packages, so that a
# change of one of our headers recompiles only the sources that include it. A target takes one by REUSE_FROM, for which
# its flags must be the same. gRPC's packages bring -pthread to the targets that link them, so all targets get it.
add_compile_options(-pthread)

set(HENGE_STD_HEADERS <algorithm> <array> <atomic> <chrono> <coroutine> <cstdint> <deque> <functional> <map> <memory>
    <optional> <set> <span> <string> <string_view> <utility> <variant> <vector> <condition_variable> <filesystem> <mutex>
    <thread>)
set(HENGE_ABSL_HEADERS <absl/container/flat_hash_map.h> <absl/container/inlined_vector.h>
    <absl/functional/any_invocable.h> <absl/status/statusor.h> <absl/strings/str_cat.h> <absl/strings/str_format.h>
    <absl/strings/str_join.h> <absl/container/btree_map.h> <absl/container/flat_hash_set.h>)
set(HENGE_PCH_SOURCE ${CMAKE_SOURCE_DIR}/cmake/pch.cc)
# Nothing links the object of this source. Compiling it would instantiate the headers' templates, for up to 12 s each time.
set_source_files_properties(${HENGE_PCH_SOURCE} PROPERTIES COMPILE_OPTIONS $<$<CXX_COMPILER_ID:GNU>:-E>)

# henge_precompiled(NAME DEPS ... HEADERS ...): a precompiled header that other targets reuse.
function(henge_precompiled name)
  cmake_parse_arguments(ARG "" "" "DEPS;HEADERS" ${ARGN})
  add_library(${name} OBJECT EXCLUDE_FROM_ALL ${HENGE_PCH_SOURCE})
  target_link_libraries(${name} PRIVATE ${ARG_DEPS})
  set_target_properties(${name} PROPERTIES UNITY_BUILD OFF)
  target_precompile_headers(${name} PRIVATE ${HENGE_STD_HEADERS} ${HENGE_ABSL_HEADERS} ${ARG_HEADERS})
endfunction()

set(HENGE_ABSL absl::status absl::statusor absl::strings absl::str_format absl::flat_hash_map absl::inlined_vector
    absl::any_invocable)
# For the libraries.
henge_precompiled(henge_pch DEPS ${HENGE_ABSL})
# For the libraries that use gRPC or Protobuf.
set(HENGE_GRPC_HEADERS <grpcpp/grpcpp.h> <grpcpp/impl/codegen/proto_utils.h> <grpcpp/support/async_stream.h>
    <grpcpp/support/client_callback.h> <grpcpp/support/method_handler.h> <grpcpp/support/server_callback.h>
    <google/protobuf/message.h> <google/protobuf/extension_set.h> <google/protobuf/generated_message_reflection.h>
    <google/protobuf/repeated_field.h> <google/protobuf/unknown_field_set.h>)
henge_precompiled(henge_grpc_pch DEPS ${HENGE_ABSL} gRPC::grpc++ HEADERS ${HENGE_GRPC_HEADERS})
# For command lines. Only for units that need CLI11: its global objects cost each unit that sees them some seconds.
henge_precompiled(henge_cli_pch DEPS ${HENGE_ABSL} CLI11::CLI11 nlohmann_json::nlohmann_json
                  HEADERS <CLI/CLI.hpp> <nlohmann/json.hpp>)

# For the tests, which spend their time in the product's code. A failed expectation names its line itself, so they need
# no debug information either.
if(HENGE_SANITIZER)
  # The product's code is looked at for undefined behaviour; the tests around it would take half of the compiler's time.
  set(HENGE_TEST_OPTIONS -O0 -fno-sanitize=undefined)
else()
  set(HENGE_TEST_OPTIONS $<$<CONFIG:Release>:-O0> $<$<CONFIG:Release>:-g0>)
endif()
henge_precompiled(henge_test_pch DEPS ${HENGE_ABSL} GTest::gmock GTest::gtest nlohmann_json::nlohmann_json gRPC::grpc++
                  HEADERS <gtest/gtest.h> <gmock/gmock.h> <nlohmann/json.hpp> ${HENGE_GRPC_HEADERS})
target_compile_options(henge_test_pch PRIVATE ${HENGE_TEST_OPTIONS})
