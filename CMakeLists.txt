# Henge is written for CMake 4.4. It also builds with Debian 12's, so that it needs nothing but Debian's packages.
cmake_minimum_required(VERSION 3.25...4.4)
project(henge VERSION 0.7.0 LANGUAGES CXX)

# Binaries land in build/bin. scripts/setup installs what is looked up here.
include(cmake/HengeOptions.cmake)
include(cmake/HengeDependencies.cmake)
include(cmake/HengeInternals.cmake)
include(cmake/HengePrecompiled.cmake)
include(cmake/HengeTargets.cmake)

configure_file(cmake/build_choices.h.in generated/build_choices.h)
include_directories(${CMAKE_BINARY_DIR}/generated)

enable_testing()

add_subdirectory(proto)
add_subdirectory(core)
add_subdirectory(proto/codec)
add_subdirectory(platform)
add_subdirectory(storage)
add_subdirectory(redis)
add_subdirectory(coordinator)
add_subdirectory(sequencer)
add_subdirectory(replica)
add_subdirectory(membership)
add_subdirectory(sites)
add_subdirectory(node)
add_subdirectory(client)
add_subdirectory(tools)
add_subdirectory(tests)

# What users run, and what scripts/build builds by default. HengeInstall.cmake adds all else that is installed.
add_custom_target(programs DEPENDS henged henge)

include(cmake/HengeInstall.cmake OPTIONAL)
