// api/kafka/error_codes.hpp: the error codes that a node returns, under Kafka's names.
// Source:  Apache Kafka's protocol guide, "Error Codes".
#pragma once

#include <cstdint>
#include <string_view>

namespace bellwether::kafka {

// This one list yields both the enumerators and their names.
#define BELLWETHER_KAFKA_CODES(CODE)              \
  CODE(unknown_server_error, -1)                  \
  CODE(none, 0)                                   \
  CODE(offset_out_of_range, 1)                    \
  CODE(corrupt_message, 2)                        \
  CODE(unknown_topic_or_partition, 3)             \
  CODE(leader_not_available, 5)                   \
  CODE(not_leader_or_follower, 6)                 \
  CODE(request_timed_out, 7)                      \
  CODE(message_too_large, 10)                     \
  CODE(offset_metadata_too_large, 12)             \
  CODE(coordinator_load_in_progress, 14)          \
  CODE(coordinator_not_available, 15)             \
  CODE(not_coordinator, 16)                       \
  CODE(invalid_topic_exception, 17)               \
  CODE(not_enough_replicas, 19)                   \
  CODE(invalid_required_acks, 21)                 \
  CODE(illegal_generation, 22)                    \
  CODE(inconsistent_group_protocol, 23)           \
  CODE(invalid_group_id, 24)                      \
  CODE(unknown_member_id, 25)                     \
  CODE(invalid_session_timeout, 26)               \
  CODE(rebalance_in_progress, 27)                 \
  CODE(invalid_commit_offset_size, 28)            \
  CODE(topic_authorization_failed, 29)            \
  CODE(group_authorization_failed, 30)            \
  CODE(cluster_authorization_failed, 31)          \
  CODE(invalid_timestamp, 32)                     \
  CODE(unsupported_sasl_mechanism, 33)            \
  CODE(illegal_sasl_state, 34)                    \
  CODE(unsupported_version, 35)                   \
  CODE(topic_already_exists, 36)                  \
  CODE(invalid_partitions, 37)                    \
  CODE(invalid_replication_factor, 38)            \
  CODE(invalid_replica_assignment, 39)            \
  CODE(invalid_config, 40)                        \
  CODE(not_controller, 41)                        \
  CODE(invalid_request, 42)                       \
  CODE(unsupported_for_message_format, 43)        \
  CODE(policy_violation, 44)                      \
  CODE(out_of_order_sequence_number, 45)          \
  CODE(duplicate_sequence_number, 46)             \
  CODE(invalid_producer_epoch, 47)                \
  CODE(invalid_txn_state, 48)                     \
  CODE(invalid_producer_id_mapping, 49)           \
  CODE(invalid_transaction_timeout, 50)           \
  CODE(transactional_id_authorization_failed, 53) \
  CODE(security_disabled, 54)                     \
  CODE(operation_not_attempted, 55)               \
  CODE(kafka_storage_error, 56)                   \
  CODE(sasl_authentication_failed, 58)            \
  CODE(unknown_producer_id, 59)                   \
  CODE(non_empty_group, 68)                       \
  CODE(group_id_not_found, 69)                    \
  CODE(fetch_session_id_not_found, 70)            \
  CODE(invalid_fetch_session_epoch, 71)           \
  CODE(member_id_required, 79)                    \
  CODE(group_max_size_reached, 81)                \
  CODE(fenced_instance_id, 82)                    \
  CODE(no_reassignment_in_progress, 85)           \
  CODE(group_subscribed_to_topic, 86)             \
  CODE(invalid_record, 87)                        \
  CODE(unstable_offset_commit, 88)                \
  CODE(producer_fenced, 90)                       \
  CODE(unknown_topic_id, 100)                     \
  CODE(transactional_id_not_found, 105)           \
  CODE(fenced_member_epoch, 110)                  \
  CODE(unreleased_instance_id, 111)               \
  CODE(unsupported_assignor, 112)                 \
  CODE(stale_member_epoch, 113)                   \
  CODE(invalid_record_state, 121)                 \
  CODE(share_session_not_found, 122)              \
  CODE(invalid_share_session_epoch, 123)          \
  CODE(invalid_regular_expression, 128)           \
  CODE(share_session_limit_reached, 133)

#define BELLWETHER_ENUMERATOR(name, number) name = (number),
enum class Code : std::int16_t { BELLWETHER_KAFKA_CODES(BELLWETHER_ENUMERATOR) };
#undef BELLWETHER_ENUMERATOR

// Returns Kafka's spelling of the name, such as NOT_LEADER_OR_FOLLOWER.
std::string_view name_of(Code code);

constexpr bool is_authorization_failure(Code code) {
  return code == Code::topic_authorization_failed || code == Code::group_authorization_failed ||
         code == Code::cluster_authorization_failed || code == Code::transactional_id_authorization_failed;
}

}  // namespace bellwether::kafka
