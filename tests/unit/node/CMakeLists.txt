bellwether_test(node_test
  SOURCES
    access_files_test.cpp descriptors_test.cpp member_states_test.cpp service_manager_test.cpp
    options/host_names_test.cpp options/options_test.cpp options/published_addresses_test.cpp
    report/clock_watch_test.cpp report/security_watch_test.cpp report/election_history_test.cpp report/floor_test.cpp report/log_test.cpp report/metrics_test.cpp
    report/topic_metrics_test.cpp report/step_meter_test.cpp report/story_test.cpp
    report/commit_stall_test.cpp report/disk_outlook_test.cpp report/one_way_links_test.cpp report/slow_syncs_test.cpp
    links/address_book_test.cpp links/hello_check_test.cpp links/id_conflict_test.cpp links/member_names_test.cpp
    links/in_sync_test.cpp links/own_sync_test.cpp links/remembered_addresses_test.cpp
    links/uplink_load_test.cpp links/uplink_share_test.cpp
    engine/durable_signal_test.cpp engine/engine_test.cpp engine/entry_attacher_test.cpp engine/entry_cache_test.cpp
    engine/pace_test.cpp engine/repairs_test.cpp engine/requests_test.cpp
    engine/append_queue_test.cpp engine/leader_spans_test.cpp engine/state_attacher_test.cpp
    reading/printer_test.cpp reading/read_laps_test.cpp reading/read_session_test.cpp reading/tails_test.cpp
    reading/committed_reads_test.cpp reading/partition_reads_test.cpp reading/read_budget_test.cpp
    store/revocations_test.cpp store/watches_test.cpp
    joining/contact_test.cpp joining/founding_note_test.cpp joining/start_histories_test.cpp joining/verdicts_test.cpp
    joining/join_messages_test.cpp joining/join_plan_test.cpp joining/member_search_test.cpp joining/other_clusters_test.cpp
    joining/places_test.cpp joining/recovered_elsewhere_test.cpp joining/start_check_test.cpp joining/start_table_test.cpp
    ../replication/table.cpp
  DEPENDS node)
