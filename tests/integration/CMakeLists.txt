# Real processes: the tests start, stop and kill them, and send them bad input.
foreach(dir harness henged releases consumer deploy docs console tools resp redis chaos python sdks s3)
  add_subdirectory(${dir})
endforeach()
