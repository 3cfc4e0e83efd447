# Tests live beside nothing else: unit mirrors the tree, contract runs one suite over real and simulated seams.
foreach(dir unit contract sim scenario chaos fuzz golden releases checks consumer deploy docs cost console tools)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${dir}/CMakeLists.txt)
    add_subdirectory(${dir})
  endif()
endforeach()
