add_subdirectory(bench)
add_subdirectory(autoscale)
add_subdirectory(cli)
