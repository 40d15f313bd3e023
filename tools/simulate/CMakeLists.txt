# The simulator: whole clusters of real cores in one process (world/), the invariants (checks/), random lives
# (generators/) and fixed situations (scenarios/). tests/simulation runs a short selection of the same.
add_library(simulation STATIC
  checks/answer_checks.cpp checks/checkers.cpp checks/history.cpp checks/key_table.cpp checks/liveness.cpp checks/message_checks.cpp
  checks/producer_table.cpp checks/session_checks.cpp checks/store_checks.cpp checks/store_model.cpp checks/group_model.cpp
  generators/campaign.cpp generators/duel.cpp generators/files.cpp generators/graph.cpp generators/penta.cpp generators/quad.cpp
  generators/theatre.cpp generators/trio.cpp
  scenarios/clients.cpp scenarios/damage.cpp scenarios/disks.cpp scenarios/failover.cpp scenarios/hand_over.cpp scenarios/log.cpp scenarios/membership.cpp
  scenarios/levels.cpp scenarios/links.cpp scenarios/old_copies.cpp scenarios/isolation.cpp
  scenarios/partitions.cpp scenarios/questions.cpp scenarios/reads.cpp scenarios/recovery.cpp scenarios/room.cpp scenarios/rules.cpp scenarios/scenario.cpp
  scenarios/snapshots.cpp scenarios/stage.cpp scenarios/store.cpp
  world/byte_disk.cpp world/clients.cpp world/cluster.cpp world/cluster_disks.cpp world/cluster_snapshots.cpp world/cluster_links.cpp world/cluster_messages.cpp
  world/disk.cpp world/fault_selection.cpp world/machine.cpp world/network.cpp world/number_range.cpp world/read_back.cpp world/group_commands.cpp
  world/recovery.cpp world/stable_comparison.cpp world/store_clients.cpp world/story.cpp
  scenarios/sessions.cpp scenarios/large_commands.cpp world/session_clients.cpp
  checks/topic_model.cpp scenarios/topics.cpp world/topic_clients.cpp
  checks/archive_checks.cpp scenarios/retention.cpp world/archive_threads.cpp world/archives.cpp world/topic_load.cpp
  scenarios/compaction.cpp scenarios/shares.cpp checks/transaction_checks.cpp world/transaction_clients.cpp
  generators/load.cpp scenarios/bad_days.cpp scenarios/degraded.cpp scenarios/load_stage.cpp world/bandwidth.cpp
  checks/timer_checks.cpp scenarios/timers.cpp world/timer_clients.cpp world/timer_runtime.cpp
  checks/model_steps.cpp child.cpp job.cpp plan.cpp shrink.cpp)
target_include_directories(simulation PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(simulation PUBLIC replication compaction timers storage memory_folder node_hello client_attempts)
# One seed is one run whatever the compiler: none of them may fuse a multiplication with an addition.
target_compile_options(simulation PUBLIC -ffp-contract=off)
if(BELLWETHER_SANITIZE)
  # With a sanitizer's instructions in between, GCC sees unset members in its own <regex>.
  target_compile_options(simulation PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
endif()

add_executable(bellwether-simulate main.cpp options.cpp runner.cpp summary.cpp)
target_link_libraries(bellwether-simulate PRIVATE simulation settings)
