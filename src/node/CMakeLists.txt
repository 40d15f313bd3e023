# What two nodes say to each other first is judged without a socket, by the simulator, too.
bellwether_layer(node_hello SOURCES links/hello_check.cpp report/floor.cpp report/refusals.cpp DEPENDS replication state protocol base)

# What a user tells a node: by itself, so that a fuzzer need not stand on all of the node.
bellwether_layer(node_options SOURCES options/bucket_flags.cpp options/data_flag.cpp options/options.cpp options/prefix_limit_flag.cpp
  options/published_addresses.cpp
  DEPENDS bucket_settings login_settings tracing settings transport storage protocol base version)
bellwether_runs_once(node_options)

bellwether_layer(node
  SOURCES
    access_files.cpp departure.cpp dev_mode.cpp descriptors.cpp dispatcher.cpp member_topics.cpp member_service.cpp node.cpp program.cpp relay.cpp
    append_check.cpp bucket_backup.cpp bucket_member.cpp compaction_runner.cpp member_states.cpp service_manager.cpp
    copy_disposal.cpp file_watch.cpp job_relay.cpp leader_queries.cpp setup_watch.cpp start_files.cpp stop_deadline.cpp syslog_drain.cpp timer_runner.cpp
    options/host_names.cpp
    report/catch_up.cpp report/clock_watch.cpp report/security_watch.cpp report/election_history.cpp report/log.cpp
    report/topic_metrics.cpp report/member_metrics.cpp report/retention_watch.cpp report/disk_watch.cpp report/limit_watch.cpp
    report/link_watch.cpp report/metrics.cpp report/notices.cpp report/status.cpp report/step_meter.cpp report/story.cpp report/traces.cpp
    report/timer_metrics.cpp
    links/address_book.cpp links/inbound.cpp links/member_file.cpp links/member_names.cpp links/peers.cpp
    links/remembered_addresses.cpp links/uplink.cpp
    engine/append_queue.cpp engine/compactor.cpp engine/durable_signal.cpp engine/engine.cpp engine/entry_attacher.cpp engine/entry_cache.cpp
    engine/leader_line.cpp engine/leader_spans.cpp engine/repairs.cpp engine/requests.cpp engine/snapshot_decoder.cpp
    engine/state_attacher.cpp engine/workers.cpp
    store/member_store.cpp store/renewals.cpp store/revocations.cpp store/store_reads.cpp store/store_relay.cpp store/watches.cpp
    reading/backup_session.cpp reading/read_index.cpp reading/printer.cpp reading/reading.cpp
    reading/abort_search.cpp reading/empty_ranges.cpp reading/misdated_batches.cpp reading/tail_adapter.cpp reading/tails.cpp
    reading/retention_runner.cpp reading/partition_reads.cpp reading/partition_search.cpp reading/partition_waiters.cpp
    reading/batch_queue.cpp reading/read_budget.cpp reading/read_session.cpp
    reading/read_session_memory.cpp reading/read_checks.cpp
    joining/bootstrap.cpp joining/data_places.cpp joining/inquiry.cpp joining/join_messages.cpp joining/join_plan.cpp
    joining/joiner.cpp joining/kept_copies.cpp joining/member_search.cpp joining/other_clusters.cpp
    joining/other_machines.cpp joining/own_data.cpp
    joining/reception.cpp joining/recovered_elsewhere.cpp joining/rejoining.cpp joining/service_reception.cpp
    joining/contact.cpp joining/observation.cpp joining/refusal_messages.cpp joining/verdicts.cpp
    joining/address_claims.cpp joining/founding_note.cpp joining/start_check.cpp joining/start_table.cpp joining/startup.cpp
  DEPENDS bucket client login node_hello node_options service tracing settings transport storage replication compaction timers state election records codec protocol metrics base
  LIBRARIES bellwether_spdlog)
# As one unit this layer would need too much memory, and would keep the other cores waiting.
# It is divided by folders, so that a new source, or one that is compiled alone, changes only one of the two units.
set_target_properties(node PROPERTIES UNITY_BUILD_MODE GROUP)
get_target_property(sources node SOURCES)
set_source_files_properties(${sources} PROPERTIES UNITY_GROUP first)
list(FILTER sources INCLUDE REGEX "^(store|reading|joining)/")
set_source_files_properties(${sources} PROPERTIES UNITY_GROUP second)
