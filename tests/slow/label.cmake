# Adds the label slow to the listed tests. Their times let ctest begin with the longest.
file(STRINGS ${CMAKE_CURRENT_LIST_DIR}/tests.txt rows REGEX "^[0-9]")
foreach(row IN LISTS rows)
  string(REGEX MATCH "^([0-9]+) (.*)" row "${row}")
  set_tests_properties(${CMAKE_MATCH_2} PROPERTIES LABELS slow COST ${CMAKE_MATCH_1})
endforeach()
