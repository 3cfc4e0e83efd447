add_subdirectory(bench)
add_subdirectory(autoscale)
add_subdirectory(chaos)
add_subdirectory(cli)
