add_subdirectory(bench)
add_subdirectory(autoscale)
add_subdirectory(cli)
add_subdirectory(chaos)
