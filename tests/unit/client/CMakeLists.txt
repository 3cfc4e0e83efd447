henge_test_library(henge_fake_node SOURCES fake_node.cc fake_store.cc DEPS henge_model henge_proto_grpc)
henge_test(client_test
  SOURCES reconnect_test.cc retry_policy_test.cc retry_quota_test.cc grpc_status_test.cc send_window_test.cc lanes_test.cc recent_latency_test.cc in_flight_table_test.cc endpoints_test.cc redis_test.cc resolvers_test.cc
          client_call_test.cc client_routing_test.cc client_retry_test.cc client_busy_key_test.cc client_ring_test.cc client_batch_test.cc
          client_update_test.cc update_model_test.cc update_plan_test.cc client_scan_test.cc client_teardown_test.cc admin_test.cc
          call_slots_test.cc client_close_test.cc client_several_keys_test.cc
  DEPS henge_client henge_fake_node OpenSSL::Crypto LABELS unit-grpc)
