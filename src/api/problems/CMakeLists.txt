# The one list of what is wrong with the cluster.
bellwether_layer(problems
  SOURCES failing_jobs.cpp job_retention_rules.cpp timer_rules.cpp
    member_rules.cpp monitor.cpp queue_rules.cpp report.cpp service_rules.cpp setup_rules.cpp share_rules.cpp silences.cpp topic_rules.cpp
  DEPENDS consul catalog service state settings metrics base)
bellwether_runs_once(problems)
