# The program of docs/guide/tutorial.md: cmake -S . -B build -DCMAKE_PREFIX_PATH=<where henge is installed>
cmake_minimum_required(VERSION 3.25...4.4)
project(henge_sessions LANGUAGES CXX)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)

find_package(henge 0.7 REQUIRED)

add_executable(sessions sessions.cc)
target_link_libraries(sessions PRIVATE henge::client)
