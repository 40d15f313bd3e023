bellwether_layer(kafka
  SOURCES
    api_table.cpp error_codes.cpp frames.cpp request_context.cpp sasl.cpp server.cpp session.cpp wire.cpp
    cluster_view.cpp metadata.cpp produce.cpp refused_batches.cpp transaction_apis.cpp admin_transactions.cpp
    fetch.cpp fetch_fairness.cpp fetch_markers.cpp fetch_reads.cpp fetch_records.cpp fetch_replicas.cpp fetch_session.cpp
    delayed_fetches.cpp quiet_partitions.cpp
    list_offsets.cpp time_index.cpp time_search.cpp
    admin_cluster.cpp admin_configs.cpp admin_runner.cpp admin_topics.cpp admin_reassignments.cpp config_entries.cpp
    consumer_group.cpp coordinator.cpp coordinator_runtime.cpp group_admin.cpp group_apis.cpp group_metadata.cpp
    member_ids.cpp member_liveness.cpp negative_offsets.cpp offset_apis.cpp partition_coverage.cpp
  DEPENDS service base access protocol state records transport)
