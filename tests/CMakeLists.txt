# Tests live beside nothing else: unit mirrors the tree, contract runs one suite over real and simulated seams.
foreach(dir unit contract sim scenario integration chaos golden cost)
  add_subdirectory(${dir})
endforeach()
