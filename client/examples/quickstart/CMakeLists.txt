# A separate program that uses Henge: cmake -S . -B build -DCMAKE_PREFIX_PATH=<where henge is installed>
cmake_minimum_required(VERSION 3.25...4.4)
project(henge_quickstart LANGUAGES CXX)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)

find_package(henge 0.7 REQUIRED)

add_executable(quickstart quickstart.cc)
target_link_libraries(quickstart PRIVATE henge::client)
