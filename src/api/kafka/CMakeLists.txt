bellwether_layer(kafka
  SOURCES
    api_table.cpp client_software.cpp cluster_view.cpp error_codes.cpp frames.cpp metadata.cpp produce.cpp refused_batches.cpp request_context.cpp
    sasl.cpp sasl_mechanisms.cpp server.cpp session.cpp transaction_apis.cpp wire.cpp
    admin/admin_cluster.cpp admin/admin_configs.cpp admin/admin_quorum.cpp admin/admin_reassignments.cpp admin/admin_runner.cpp admin/admin_topics.cpp
    admin/admin_group_configs.cpp admin/admin_transactions.cpp admin/config_entries.cpp
    fetch/delayed_fetches.cpp fetch/fetch.cpp fetch/fetch_fairness.cpp fetch/fetch_markers.cpp fetch/fetch_plan.cpp fetch/fetch_reads.cpp
    fetch/fetch_records.cpp fetch/fetch_replicas.cpp fetch/fetch_session.cpp fetch/list_offsets.cpp fetch/quiet_partitions.cpp
    fetch/scanned_times.cpp fetch/time_search.cpp
    groups/classic_group.cpp groups/commit_queue.cpp groups/coordinator.cpp groups/coordinator_runtime.cpp groups/group_admin.cpp groups/group_apis.cpp
    groups/group_metadata.cpp groups/member_ids.cpp groups/member_liveness.cpp groups/negative_offsets.cpp groups/offset_apis.cpp
    groups/partition_coverage.cpp
    groups/assignors.cpp groups/consumer_describe.cpp groups/consumer_protocol_group.cpp groups/consumer_heartbeat.cpp
    groups/consumer_record.cpp groups/topic_regex.cpp groups/topic_table.cpp
    share/dead_letters.cpp share/idle_wait.cpp share/job_calls.cpp share/job_packing.cpp share/node_share_host.cpp share/share_call.cpp
    share/share_describe.cpp share/share_fetch.cpp share/share_group.cpp
    share/share_heartbeat.cpp share/share_members.cpp share/share_messages.cpp share/share_partition.cpp share/share_queue.cpp
    share/share_record.cpp share/share_resets.cpp share/share_sessions.cpp share/letter_queue.cpp share/write_queue.cpp
    share/queue_watch.cpp share/record_keys.cpp share/share_order.cpp share/queue_dispatch.cpp
  DEPENDS service base access protocol state records transport
  LIBRARIES bellwether_re2)

# Consumer groups and share groups are more than half of this layer. In a release build they compile beside the rest.
get_target_property(sources kafka SOURCES)
set_target_properties(kafka PROPERTIES UNITY_BUILD_MODE GROUP)
set_source_files_properties(${sources} PROPERTIES UNITY_GROUP others)
list(FILTER sources INCLUDE REGEX "^(groups|share)/")
set_source_files_properties(${sources} PROPERTIES UNITY_GROUP groups)
list(FILTER sources INCLUDE REGEX "^share/")
set_source_files_properties(${sources} PROPERTIES UNITY_GROUP share)
# This is bellwether_runs_once for one unit. An option on the sources themselves would take them out of it.
set_source_files_properties(${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/kafka.dir/Unity/unity_groups_cxx.cxx
  PROPERTIES COMPILE_OPTIONS $<$<CONFIG:Release>:-O1>)
