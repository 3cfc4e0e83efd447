# henge_proto: the messages; henge_proto_grpc: the services. Generated code is compiled without our warnings.
find_program(HENGE_GRPC_CPP_PLUGIN grpc_cpp_plugin REQUIRED)
set(HENGE_PROTOS client peer admin console sites relay)
set(out ${CMAKE_BINARY_DIR}/proto_gen)
file(MAKE_DIRECTORY ${out})
foreach(p ${HENGE_PROTOS})
  set(src ${CMAKE_CURRENT_SOURCE_DIR}/henge/v1/${p}.proto)
  list(APPEND HENGE_PROTO_FILES ${src})
  add_custom_command(
    OUTPUT ${out}/henge/v1/${p}.pb.cc ${out}/henge/v1/${p}.pb.h ${out}/henge/v1/${p}.grpc.pb.cc ${out}/henge/v1/${p}.grpc.pb.h
    COMMAND protobuf::protoc --proto_path=${CMAKE_CURRENT_SOURCE_DIR} --cpp_out=${out} --grpc_out=${out}
            --plugin=protoc-gen-grpc=${HENGE_GRPC_CPP_PLUGIN} ${src}
    DEPENDS ${src} ${CMAKE_CURRENT_SOURCE_DIR}/henge/v1/client.proto ${CMAKE_CURRENT_SOURCE_DIR}/henge/v1/admin.proto
    COMMENT "protoc ${p}.proto")
  list(APPEND PB_SOURCES ${out}/henge/v1/${p}.pb.cc)
  list(APPEND GRPC_SOURCES ${out}/henge/v1/${p}.grpc.pb.cc)
endforeach()
add_library(henge_proto STATIC ${PB_SOURCES})
target_include_directories(henge_proto SYSTEM PUBLIC $<BUILD_INTERFACE:${out}>)
target_link_libraries(henge_proto PUBLIC protobuf::libprotobuf)
target_compile_options(henge_proto PRIVATE -w)
add_library(henge_proto_grpc STATIC ${GRPC_SOURCES})
target_link_libraries(henge_proto_grpc PUBLIC henge_proto gRPC::grpc++)
target_compile_options(henge_proto_grpc PRIVATE -w)
target_precompile_headers(henge_proto REUSE_FROM henge_grpc_pch)
target_precompile_headers(henge_proto_grpc REUSE_FROM henge_grpc_pch)
set(cold admin.pb.cc console.pb.cc admin.grpc.pb.cc console.grpc.pb.cc relay.pb.cc relay.grpc.pb.cc)
list(TRANSFORM cold PREPEND ${out}/henge/v1/)
set_source_files_properties(${cold} PROPERTIES COMPILE_OPTIONS "${HENGE_COLD_OPTIONS}")
# Generated files define the same names for themselves.
set_target_properties(henge_proto henge_proto_grpc PROPERTIES UNITY_BUILD OFF)
