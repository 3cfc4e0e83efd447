# henge_bench: load generators and reports, for any target. henge_bench_command: `henge bench`, which needs the SDK.
# henge-etcd-bench: the same load on etcd.
henge_library(henge_bench PCH henge_cli_pch
  SOURCES bench_flags.cc bench_report.cc bench_run.cc bench_time.cc closed_loop.cc histogram.cc key_distribution.cc
          open_loop.cc process_usage.cc recorder.cc run_bench_on.cc workload.cc
  DEPS henge_base absl::status absl::statusor absl::strings absl::str_format absl::int128 CLI11::CLI11
       Threads::Threads)

henge_library(henge_bench_command SOURCES bench_command.cc henge_target.cc DEPS henge_bench henge_client)

set(gen ${CMAKE_BINARY_DIR}/bench_gen)
file(MAKE_DIRECTORY ${gen})
set(proto ${CMAKE_CURRENT_SOURCE_DIR}/etcd_kv.proto)
add_custom_command(
  OUTPUT ${gen}/tools/bench/etcd_kv.pb.cc ${gen}/tools/bench/etcd_kv.pb.h
         ${gen}/tools/bench/etcd_kv.grpc.pb.cc ${gen}/tools/bench/etcd_kv.grpc.pb.h
  COMMAND protobuf::protoc --proto_path=${CMAKE_SOURCE_DIR} --cpp_out=${gen} --grpc_out=${gen}
          --plugin=protoc-gen-grpc=${HENGE_GRPC_CPP_PLUGIN} ${proto}
  DEPENDS ${proto}
  COMMENT "protoc etcd_kv.proto")
add_library(henge_etcd_proto STATIC EXCLUDE_FROM_ALL
  ${gen}/tools/bench/etcd_kv.pb.cc ${gen}/tools/bench/etcd_kv.grpc.pb.cc)
target_include_directories(henge_etcd_proto SYSTEM PUBLIC ${gen})
target_link_libraries(henge_etcd_proto PUBLIC gRPC::grpc++ protobuf::libprotobuf)
target_compile_options(henge_etcd_proto PRIVATE -w)
target_precompile_headers(henge_etcd_proto REUSE_FROM henge_grpc_pch)
set_target_properties(henge_etcd_proto PROPERTIES UNITY_BUILD OFF)

henge_benchmark(henge-etcd-bench PCH henge_grpc_pch SOURCES etcd_bench_main.cc etcd_target.cc
  DEPS henge_bench henge_etcd_proto absl::synchronization Henge::allocator)
