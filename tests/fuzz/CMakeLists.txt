henge_test_library(henge_decoders
  SOURCES binary_decoders.cc decoders.cc peer_socket_decoders.cc redis_decoders.cc text_decoders.cc
  DEPS henge_peer_framing henge_golden_formats henge_cli_base henge_config henge_histories henge_resp henge_memcached)
# Hash64; decoders.cc says why.
target_link_options(henge_decoders INTERFACE LINKER:--wrap=_ZN5henge6Hash64ESt17basic_string_viewIcSt11char_traitsIcEEm)

henge_test(fuzz_corpus_test SOURCES corpus_test.cc DEPS henge_decoders LABELS fuzz)
target_compile_definitions(fuzz_corpus_test PRIVATE CORPUS_DIRECTORY="${CMAKE_CURRENT_SOURCE_DIR}/corpus")

# Only the preset `fuzz` can link it.
henge_program(henge-fuzz SOURCES fuzz_main.cc DEPS henge_decoders)
target_link_options(henge-fuzz PRIVATE -fsanitize=fuzzer)
set_target_properties(henge-fuzz PROPERTIES EXCLUDE_FROM_ALL ON)
