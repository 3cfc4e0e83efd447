# Code that relies on a library's internals is compiled only for the versions that the tests have run with. Any other
# version gets the library's own behaviour. docs/internals/dependencies.md says what each part is for, and when it can go.
#
# To add a version: list it here, and run .ci/run --full with it.
option(HENGE_LIBRARY_INTERNALS "rely on the internals of libraries whose version is tested" ON)

# henge_internal(NAME LIBRARY VERSION TESTED major.minor... WITHOUT text): sets NAME, for build_choices.h.
function(henge_internal name library version)
  cmake_parse_arguments(ARG "" "WITHOUT" "TESTED" ${ARGN})
  string(REGEX MATCH "^[0-9]+\\.[0-9]+" series "${version}")
  list(JOIN ARG_TESTED ", " tested)
  set(${name} OFF PARENT_SCOPE)
  if(NOT HENGE_LIBRARY_INTERNALS)
    message(NOTICE "Henge: HENGE_LIBRARY_INTERNALS is off, so ${ARG_WITHOUT}.")
  elseif(NOT series IN_LIST ARG_TESTED)
    message(NOTICE "Henge: ${library} ${version} is not a tested version (${tested}), so ${ARG_WITHOUT}.")
  else()
    set(${name} ON PARENT_SCOPE)
  endif()
endfunction()

henge_internal(HENGE_OWN_MEMTABLE RocksDB "${RocksDB_VERSION}" TESTED 7.8 9.10
  WITHOUT "records use RocksDB's own memtable, and puts take more processor time")
# The linker can't redirect the calls within a shared library.
if(HENGE_STATIC_DEPENDENCIES AND CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  henge_internal(HENGE_FAST_CRC RocksDB "${RocksDB_VERSION}" TESTED 7.8
    WITHOUT "RocksDB computes the checksums of its log itself, and writes may take more processor time")
endif()
henge_internal(HENGE_PARKED_POLLER gRPC "${gRPC_VERSION}" TESTED 1.51
  WITHOUT "gRPC keeps all its polling threads, and requests take more processor time on machines with few cores")
henge_internal(HENGE_CHANNELZ_WATCH gRPC "${gRPC_VERSION}" TESTED 1.51
  WITHOUT "only gRPC's own limits protect a node from floods of cancelled calls and from oversized messages")
henge_internal(HENGE_GUARDED_HTTP cpp-httplib "${HTTPLIB_VERSION}" TESTED 0.11 0.18
  WITHOUT "only the library's own limits protect the admin port from slow clients and costly requests")

# No macro of the library tells its version as a number.
if(HTTPLIB_VERSION VERSION_GREATER_EQUAL 0.18)
  set(HENGE_HTTPLIB_TAKES_ADDRESSES ON)
endif()
