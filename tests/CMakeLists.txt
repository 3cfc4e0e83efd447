# Of the copies of an inline function the linker keeps the first. The tests' own copies aren't optimised, and would make
# the product's code four times as slow. So their objects come last; mold searches archives wherever they stand.
if(HENGE_MOLD)
  string(REPLACE " <OBJECTS>" "" CMAKE_CXX_LINK_EXECUTABLE "${CMAKE_CXX_LINK_EXECUTABLE}")
  string(APPEND CMAKE_CXX_LINK_EXECUTABLE " <OBJECTS>")
endif()

# Tests live beside nothing else: unit mirrors the tree, contract runs one suite over real and simulated seams.
foreach(dir unit contract sim scenario integration chaos golden fuzz cost slow)
  add_subdirectory(${dir})
endforeach()
