bellwether_layer(kafka
  SOURCES
    call.cpp calls.cpp code.cpp frames.cpp intake.cpp server.cpp session.cpp wire.cpp
    cluster_view.cpp fetch.cpp list_offsets.cpp metadata.cpp packing.cpp produce.cpp refused_batches.cpp
    fetch_turns.cpp time_index.cpp time_search.cpp
    admin_cluster.cpp admin_configs.cpp admin_series.cpp admin_settings.cpp admin_topics.cpp sasl_calls.cpp
    agreed_terms.cpp consumer_group.cpp coordination.cpp coordinator.cpp group_calls.cpp group_messages.cpp group_tool_calls.cpp
    attendance.cpp member_ids.cpp offset_calls.cpp partition_coverage.cpp special_offsets.cpp
  DEPENDS service base access protocol state records transport)
