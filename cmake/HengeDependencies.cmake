# Debian packages, by the names that scripts/setup installs.
#
# The programs link gRPC, Protobuf, Abseil and RocksDB statically. These call each other all the time, and each call
# between shared libraries goes through a table (docs/reference/performance.md has the cost). The installed
# SDK names the packages' own targets, so that its users can choose.
#
# Sanitizer builds link them dynamically: the packages' code isn't instrumented, and must not replace code that is.
set(static_by_default ON)
if(HENGE_SANITIZER)
  set(static_by_default OFF)
endif()
option(HENGE_STATIC_DEPENDENCIES "link gRPC, Protobuf, Abseil and RocksDB into each program" ${static_by_default})
set(Protobuf_USE_STATIC_LIBS ${HENGE_STATIC_DEPENDENCIES})

find_package(Threads REQUIRED)
find_package(absl REQUIRED)
# Henge keeps the assertions in the headers of its libraries. A newer Abseil that was built without them lacks a part of
# its mutex, and its users must then do without them, too. HENGE_CHECK doesn't depend on that.
include(CheckCXXSourceCompiles)
block()
  set(CMAKE_REQUIRED_LIBRARIES absl::synchronization)
  check_cxx_source_compiles("#include <absl/synchronization/mutex.h>\nint main() { absl::Mutex mutex; }"
    HENGE_ABSEIL_HAS_ASSERTIONS)
endblock()
if(NOT HENGE_ABSEIL_HAS_ASSERTIONS)
  add_compile_definitions(NDEBUG)
endif()
# Newer versions of Protobuf need Abseil, which only their own package file says. Debian's has no such file.
find_package(Protobuf CONFIG QUIET)
if(NOT Protobuf_FOUND)
  find_package(Protobuf MODULE REQUIRED)
endif()
find_package(gRPC CONFIG REQUIRED)
# pkg_check_modules() below caches a bare name here, which RocksDB 9 would take for a path at the next configuration.
unset(ZSTD_LIBRARIES CACHE)
find_package(RocksDB CONFIG REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(spdlog REQUIRED)
find_package(GTest REQUIRED)
find_package(tomlplusplus REQUIRED)
find_package(CLI11 REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(XXHASH REQUIRED IMPORTED_TARGET libxxhash)
# From 0.8.2 on, xxHash forces the inlining of functions that it calls through pointers, which GCC refuses with -Og.
if(XXHASH_VERSION VERSION_GREATER_EQUAL 0.8.2 AND (HENGE_QUICK_BUILD OR HENGE_SANITIZER))
  target_compile_definitions(PkgConfig::XXHASH INTERFACE XXH_NO_INLINE_HINTS=1)
endif()
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(HTTPLIB REQUIRED IMPORTED_TARGET cpp-httplib)
pkg_check_modules(LIBEDIT REQUIRED IMPORTED_TARGET libedit)
pkg_check_modules(YAML REQUIRED IMPORTED_TARGET yaml-0.1)
pkg_check_modules(CURL REQUIRED IMPORTED_TARGET libcurl)
pkg_check_modules(PUGIXML REQUIRED IMPORTED_TARGET pugixml)
find_library(HENGE_HIREDIS hiredis REQUIRED)
find_library(HENGE_CSV csv REQUIRED)
find_package(ZLIB REQUIRED)
find_package(prometheus-cpp CONFIG REQUIRED)

# From this version on gRPC has no log of its own, and neither has a Protobuf that fits it.
if(gRPC_VERSION VERSION_GREATER_EQUAL 1.65)
  set(HENGE_GRPC_LOGS_BY_ABSEIL ON)
  target_link_libraries(gRPC::grpc++ INTERFACE absl::log_globals absl::log_initialize absl::log_sink_registry)
endif()

if(HENGE_STATIC_DEPENDENCIES)
  set(HENGE_ROCKSDB RocksDB::rocksdb)
  get_property(imported DIRECTORY PROPERTY IMPORTED_TARGETS)
  list(FILTER imported INCLUDE REGEX "^(absl|gRPC)::")
  foreach(target IN LISTS imported)
    get_target_property(library ${target} IMPORTED_LOCATION_NONE)
    string(REGEX REPLACE "\\.so[.0-9]*$" ".a" archive "${library}")
    if(EXISTS "${archive}")
      set_target_properties(${target} PROPERTIES IMPORTED_LOCATION_NONE "${archive}")
    endif()
  endforeach()
  # The shared libgrpc names these dependencies itself; the archive can't.
  find_library(HENGE_CARES cares REQUIRED)
  find_library(HENGE_ZLIB z REQUIRED)
  target_link_libraries(gRPC::grpc INTERFACE ${HENGE_CARES} ${HENGE_ZLIB})
else()
  set(HENGE_ROCKSDB RocksDB::rocksdb-shared)
endif()

# Lua 5.1 with the libraries cjson and bit, for the scripts of Redis clients.
pkg_check_modules(LUA REQUIRED lua5.1-cjson lua5.1-bitop lua5.1)
add_library(Henge::lua INTERFACE IMPORTED)
target_include_directories(Henge::lua INTERFACE ${LUA_INCLUDE_DIRS})
set(lua_libraries ${LUA_LINK_LIBRARIES})
if(HENGE_STATIC_DEPENDENCIES)
  list(TRANSFORM lua_libraries REPLACE "(liblua[^/]*)\\.so$" "\\1.a")
endif()
target_link_libraries(Henge::lua INTERFACE ${lua_libraries})

# The programs' malloc. The sanitizers bring their own.
add_library(henge_allocator INTERFACE)
add_library(Henge::allocator ALIAS henge_allocator)
if(NOT HENGE_SANITIZER)
  pkg_check_modules(JEMALLOC REQUIRED IMPORTED_TARGET jemalloc)
  target_link_libraries(henge_allocator INTERFACE PkgConfig::JEMALLOC)
endif()
