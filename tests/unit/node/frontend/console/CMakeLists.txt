henge_test(console_test SOURCES browser_check_test.cc caller_test.cc key_access_test.cc DEPS henge_console)
