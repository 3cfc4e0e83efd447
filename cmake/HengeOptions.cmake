# Compiler, warnings, sanitizers, ccache, linker: the same for every target.
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
# For libraries and programs alike, so that they can share precompiled headers.
add_compile_options(-fPIC)

if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release CACHE STRING "" FORCE)
endif()
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -g1")
# The type Quick is for a first run. GCC takes less time with -Og than with -O0, which gives it more code to write.
set(CMAKE_CXX_FLAGS_QUICK "-Og -g0")
string(COMPARE EQUAL "${CMAKE_BUILD_TYPE}" Quick HENGE_QUICK_BUILD)

# Several sources form one translation unit: the compiler spends most of its time on headers and on templates that each
# unit instantiates anew. Large units halve the CPU time of a clean build; smaller ones shorten the edit-compile cycle.
set(CMAKE_UNITY_BUILD ON CACHE BOOL "compile several sources as one")
set(CMAKE_UNITY_BUILD_BATCH_SIZE 40 CACHE STRING "sources of one translation unit, at most")
if(CMAKE_UNITY_BUILD)
  # GCC assumes that an anonymous namespace is shared if it isn't in the main file of the unit.
  add_compile_options(-Wno-subobject-linkage)
endif()

# For code off the path of requests: settings, start-up, operators' commands. A third less for the compiler to do.
# Its stack traces name functions, but no lines.
set(HENGE_COLD_OPTIONS $<$<CONFIG:Release>:-O1> $<$<CONFIG:Release>:-g0>)
# GCC 13 and later set these with -O2, and refuse a precompiled header that was made with other settings.
include(CheckCXXCompilerFlag)
check_cxx_compiler_flag(-munroll-only-small-loops HENGE_HAS_SMALL_UNROLL)
if(HENGE_HAS_SMALL_UNROLL)
  add_compile_options(-munroll-only-small-loops -mvzeroupper)
endif()
# By default GCC collects its garbage from 128 MiB on, which takes a twentieth of its time and frees little.
add_compile_options("$<$<CXX_COMPILER_ID:GNU>:--param=ggc-min-heapsize=786432>")

set(HENGE_SANITIZER "" CACHE STRING "empty, address (with undefined), thread, or fuzzer (with Clang)")

find_program(HENGE_CCACHE ccache)
if(HENGE_CCACHE)
  # Paths below the checkout are made relative, so that a second checkout finds the objects of the first. Without the
  # sloppiness ccache refuses every translation unit with a precompiled header.
  set(compiler_type auto)
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    # ccache doesn't recognize a GCC behind a wrapper script, and then shares no precompiled header between checkouts.
    set(compiler_type gcc)
  endif()
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env
      CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_COMPILERTYPE=${compiler_type}
      CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime ${HENGE_CCACHE})
  add_compile_options($<$<CXX_COMPILER_ID:GNU>:-fpch-preprocess>)
endif()
# Debug information and __FILE__ name sources from the top of the checkout, wherever that lies.
add_compile_options(-ffile-prefix-map=${CMAKE_SOURCE_DIR}=.)
find_program(HENGE_MOLD mold)
if(HENGE_MOLD)
  add_link_options(-fuse-ld=mold)
endif()

add_compile_options(-Wall -Wextra -Wpedantic -Wnon-virtual-dtor -Woverloaded-virtual -Wimplicit-fallthrough
                    -fno-omit-frame-pointer -fstack-protector-strong)
# A newer compiler has new warnings, which must not keep a user from building. So only our own checks turn this on.
option(HENGE_WERROR "treat warnings as errors" OFF)
set(CMAKE_COMPILE_WARNING_AS_ERROR ${HENGE_WERROR})
# Otherwise position-independent code inlines no function that another library could replace at run time.
add_compile_options(-fno-semantic-interposition)
# GCC 12 reports these inside the standard library and inlined Abseil for correct code.
add_compile_options(-Wno-maybe-uninitialized -Wno-array-bounds -Wno-stringop-overflow -Wno-stringop-overread
                    -Wno-restrict -Wno-missing-field-initializers -Wno-dangling-pointer)
# Debian's Abseil includes <ciso646>, which has a #warning from GCC 15 on.
add_compile_options($<$<CXX_COMPILER_ID:GNU>:-Wno-cpp>)
add_compile_definitions(_GLIBCXX_ASSERTIONS)
if(HENGE_SANITIZER)
  add_compile_options(-Og)  # a third less for the compiler to do than with -O1
  set(HENGE_COLD_OPTIONS "")
endif()
if(HENGE_SANITIZER STREQUAL "address")
  # AddressSanitizer also finds accesses through null. These four checks would take a quarter of the compiler's time.
  add_compile_options(-fsanitize=address,undefined -fno-sanitize=null,alignment,vptr,object-size
                      -fno-sanitize-recover=all)
  add_link_options(-fsanitize=address,undefined)
elseif(HENGE_SANITIZER STREQUAL "thread")
  add_compile_options(-fsanitize=thread)
  add_link_options(-fsanitize=thread)
elseif(HENGE_SANITIZER STREQUAL "fuzzer")
  # Optimising would take longer than the fuzzing. The warnings are chosen for GCC.
  add_compile_options(-O0 -w -fsanitize=fuzzer-no-link,address,undefined -fno-sanitize-recover=all
                      -fno-sanitize=null,alignment,vptr,object-size,function)
  add_link_options(-fsanitize=address,undefined)
endif()

include_directories(${CMAKE_SOURCE_DIR})
