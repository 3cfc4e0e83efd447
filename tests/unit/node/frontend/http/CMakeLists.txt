henge_test(node_http_test SOURCES admin_http_test.cc console_test.cc metrics_page_test.cc supervision_test.cc
  DEPS henge_http PkgConfig::HTTPLIB Threads::Threads LABELS threads)
