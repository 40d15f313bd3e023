# Alerts for Prometheus: rule_files: [prometheus-alerts.yml]. The job's name is that of docs/monitoring.md.
# The label `problem` is the kind under which bellwetherctl doctor lists the same condition.
# The label `log` is a topic, and `reader` is a consumer group (docs/monitoring.md).
groups:
  - name: bellwether
    rules:
      # These are the problems that any member sees.
      - record: bellwether:problem
        expr: max by (job, kind, subject) (bellwether_problem)
      # A silence outlasts a restart of the nodes, but ends as soon as its problem is reported.
      - record: bellwether:silenced
        expr: max by (job, kind, subject) (last_over_time(bellwether_silence[5m])) unless bellwether:problem
      # The subject is the instance's member id, which is remembered while the instance is down.
      - record: bellwether:member
        expr: >
          label_replace(bellwether_member_info, "subject", "$1", "member", "(.*)")
          or on (job, instance) (bellwether:member and on (job, instance) up == 0)
      - alert: BellwetherNodeDown
        expr: >
          up{job="bellwether"} == 0
          unless on (job, instance) (bellwether:member and on (job, subject) bellwether:silenced{kind="member-down"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The Bellwether node {{ $labels.instance }} does not respond"
          description: "The cluster works only while a majority runs. Start the node again; bellwetherctl doctor says what else helps."
      # The alert goes on when the last node dies, or when service discovery drops it.
      - alert: BellwetherNoLeader
        expr: >
          (max by (job) (bellwether_leader_known)
          or 0 * max by (job) (up{job="bellwether"})
          or 0 * max by (job) (last_over_time(bellwether_leader_known[1h]))) == 0
        for: 10s
        labels: {severity: critical, problem: no-leader}
        annotations:
          summary: "No node of the cluster {{ $labels.job }} reports a leader"
          description: "All writes fail. Start the nodes that are down; bellwetherctl doctor names them."
      - alert: BellwetherCannotCommit
        expr: bellwether_problems{kind="cannot-commit"} > 0
        for: 10s
        labels: {severity: critical, problem: cannot-commit}
        annotations:
          summary: "The leader {{ $labels.instance }} cannot commit, so all writes fail"
          description: "bellwetherctl doctor names the voters that are down, full or behind."
      - alert: BellwetherMemberWithoutLeader
        expr: bellwether_leader_known == 0
        for: 1m
        labels: {severity: warning, problem: no-leader}
        annotations:
          summary: "{{ $labels.instance }} has had no leader for a minute"
          description: "It may be cut off from the others; bellwetherctl status at that node lists the members that it cannot reach."
      # Each node that has restarted may have handed the leadership over and got it back. A restart shows later than its
      # handover, so the alert waits.
      - alert: BellwetherLeaderChangesOften
        expr: >
          increase(bellwether_leader_changes_total[10m]) > 3
          unless increase(bellwether_leader_changes_total[10m])
          <= on (job) group_left 3 + 2 * count by (job) (changes(process_start_time_seconds[10m]) > 0)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The leader changed {{ $value | humanize }} times in ten minutes, as {{ $labels.instance }} saw it"
          description: "The usual causes are slow disks and overloaded machines. Compare bellwether_log_sync_seconds with the heartbeat interval."
      - alert: BellwetherMemberSilent
        expr: >
          min by (job, member) (bellwether_member_reachable) == 0
          unless on (job, member) label_replace(bellwether:silenced{kind="member-down"}, "member", "$1", "subject", "(.*)")
        for: 2m
        labels: {severity: warning, problem: member-down}
        annotations:
          summary: "Member {{ $labels.member }} is unreachable for at least one other member"
          description: "The member is down, or a network link to it has failed."
      - alert: BellwetherDiskFull
        expr: >
          (bellwether_disk_room or (last_over_time(bellwether_disk_room[1h]) and on (job, instance) up == 0)) == 0
          unless on (job, instance) (bellwether:member and on (job, subject) bellwether:silenced{kind="disk-full"})
        labels: {severity: critical, problem: disk-full}
        annotations:
          summary: "{{ $labels.instance }} has no free disk space for messages"
          description: "Keys and locks still work. bellwetherctl doctor says what takes the space."
      - alert: BellwetherShareUsedUp
        expr: bellwether:problem{kind="share-used-up"}
        labels: {severity: critical, problem: share-used-up}
        annotations:
          summary: "A topic or a prefix is refused, because it has used up its share ({{ $labels.subject }})"
          description: "Smaller ones go on. bellwetherctl doctor names the topic or the prefix."
      - alert: BellwetherDiskFilling
        expr: >
          (bellwether:member and on (job, subject) bellwether:problem{kind="disk-filling"})
          or (bellwether_disk_used_bytes > 3 * bellwether_disk_free_for_messages_bytes unless on (job, instance) bellwether_member_info)
        labels: {severity: warning, problem: disk-filling}
        annotations:
          summary: "{{ $labels.instance }} is running out of disk space for messages"
          description: "bellwetherctl doctor says what takes the space."
      - alert: BellwetherTopicFillsDisk
        expr: >
          bellwether_log_fastest_bytes_per_second
          and on (instance) predict_linear(bellwether_disk_free_for_messages_bytes[30m], 4 * 3600) < 0
          unless on (instance) predict_linear(bellwether_disk_free_for_messages_bytes[30m], 4 * 3600)
            + predict_linear(bellwether_disk_dead_bytes[30m], 4 * 3600) > 0
          unless on (job, instance) (bellwether:member and on (job, subject) bellwether:silenced{kind="disk-filling"})
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full within four hours, and topic {{ $labels.log }} grows fastest"
          description: "bellwetherctl topics shows the sizes. Enlarge the disk, or stop the producers. A retention by size deletes the oldest messages."
      - alert: BellwetherLimitNear
        expr: >
          bellwether_limit_used >= 0.8 * bellwether_limit_max
          unless on (job, limit) label_replace(bellwether:silenced{kind="limit-near"}, "limit", "$1", "subject", "(.*)")
        labels: {severity: warning, problem: limit-near}
        annotations:
          summary: "{{ $labels.instance }} has used 80% of its limit on {{ $labels.limit }}"
          description: "bellwetherctl status says what happens at the limit, and what to do."
      - alert: BellwetherEvictions
        expr: increase(bellwether_evictions_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} evicts {{ $labels.limit }} to stay within the limit"
          description: "The node's log names them. Look for an application that leaks them."
      - alert: BellwetherSlowDisk
        expr: >
          histogram_quantile(0.99, rate(bellwether_log_sync_seconds_bucket[5m])) > 0.05
          unless on (job, instance) (bellwether:member and on (job, subject) bellwether:silenced{kind="disk-slow"})
        for: 5m
        labels: {severity: warning, problem: disk-slow}
        annotations:
          summary: "{{ $labels.instance }} needs {{ $value | humanizeDuration }} to make a write durable"
          description: "If a majority of the disks is this slow, every write waits that long."
      - alert: BellwetherMemberFlapping
        expr: bellwether:problem{kind="member-flapping"}
        labels: {severity: warning, problem: member-flapping}
        annotations:
          summary: "Member {{ $labels.subject }} fails again and again"
          description: "Check its network, and whether its process crashes or is paused."
      - alert: BellwetherMemberBehind
        expr: bellwether:problem{kind="member-behind"}
        for: 5m
        labels: {severity: warning, problem: member-behind}
        annotations:
          summary: "Member {{ $labels.subject }} has been behind the others for five minutes"
          description: "Its disk or the network to it does not keep up."
      # The lag of the group of bellwetherctl redrive is the dead letters that nobody has asked to run again.
      - alert: BellwetherReaderFallsBehind
        expr: >
          min by (job, reader, log) (min_over_time(bellwether_reader_behind_messages{reader!~".+[.]redrive"}[15m])) > 1000
          and min by (job, reader, log) (delta(bellwether_reader_behind_messages[15m])) > 0
          unless on (job, reader) label_replace(bellwether:silenced{kind="stalled-group"}, "reader", "$1", "subject", "(.*)")
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Consumer group {{ $labels.reader }} lags by at least {{ $value | humanize }} messages in topic {{ $labels.log }}, and does not catch up"
          description: "Its consumers have stopped or are too slow. bellwetherctl group NAME shows them. If the group pauses by design, silence stalled-group for it."
      - alert: BellwetherGroupLostMessages
        expr: >
          max by (job, reader, log) (bellwether_reader_lost_messages) > 0
          unless on (job, reader) label_replace(bellwether:silenced{kind="lost-messages"}, "reader", "$1", "subject", "(.*)")
        labels: {severity: warning, problem: lost-messages}
        annotations:
          summary: "{{ $value | humanize }} messages of topic {{ $labels.log }} were deleted before group {{ $labels.reader }} read them"
          description: "Lengthen the retention, or add consumers. The alert ends when the group commits a retained offset."
      # Each attempt may wait for the longest back-off of an hour, and then for an hourly worker. A backlog that shrinks is healthy:
      # over hours, or steadily since a replay began, which shows within the alert's 15 minutes.
      - alert: BellwetherQueueOldJob
        expr: >
          max by (job, reader, log) (bellwether_queue_oldest_job_seconds > 2 * 3600 * (1 + bellwether_queue_oldest_job_attempts))
          unless min by (job, reader, log) (bellwether_reader_behind_messages)
            < min by (job, reader, log) (min_over_time(bellwether_reader_behind_messages[1h] offset 1h))
          unless max by (job, reader, log) (max_over_time(bellwether_reader_behind_messages[5m]))
            < min by (job, reader, log) (min_over_time(bellwether_reader_behind_messages[4m] offset 6m))
          unless on (job, reader) label_replace(bellwether:silenced{kind="stalled-group"}, "reader", "$1", "subject", "(.*)")
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A job of topic {{ $labels.log }} has been due for {{ $value | humanizeDuration }}, and share group {{ $labels.reader }} does not catch up"
          description: "Its workers have stopped or are too slow, or the job hangs. bellwetherctl group NAME --jobs lists the running jobs. If the group pauses by design, silence stalled-group for it."
      # A reset of one partition lowers these three counters, which increase() would take for a restart from zero.
      - alert: BellwetherQueueDeadLetters
        expr: >
          max by (job, reader, log) (bellwether_queue_dead_letters_total - min_over_time(bellwether_queue_dead_letters_total[15m]) > 0)
          unless on (job, reader) label_replace(bellwether:silenced{kind="failed-jobs"}, "reader", "$1", "subject", "(.*)")
        labels: {severity: warning, problem: failed-jobs}
        annotations:
          summary: "Share group {{ $labels.reader }} has made dead letters of {{ $value | humanize }} failed jobs of topic {{ $labels.log }}"
          description: "Find the cause in the workers' logs, and then run bellwetherctl redrive GROUP. If jobs fail by design, silence failed-jobs for the group."
      - alert: BellwetherQueueSkippedJobs
        expr: >
          max by (job, reader, log) (bellwether_queue_skipped_jobs_total - min_over_time(bellwether_queue_skipped_jobs_total[15m]) > 0)
          unless on (job, reader) label_replace(bellwether:silenced{kind=~"dead-letter-topic|failed-jobs"}, "reader", "$1", "subject", "(.*)")
        labels: {severity: warning, problem: failed-jobs}
        annotations:
          summary: "Share group {{ $labels.reader }} has skipped {{ $value | humanize }} failed jobs of topic {{ $labels.log }} without a dead letter"
          description: "See the leader's log. Give the group a dead-letter topic, as docs/queues.md describes. If it drops jobs by design, silence dead-letter-topic for it."
      - alert: BellwetherQueueLostJobs
        expr: >
          max by (job, reader, log) (bellwether_queue_lost_jobs_total - min_over_time(bellwether_queue_lost_jobs_total[15m]) > 0)
          unless on (job, reader) label_replace(bellwether:silenced{kind="lost-messages"}, "reader", "$1", "subject", "(.*)")
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanize }} jobs of topic {{ $labels.log }} were deleted before share group {{ $labels.reader }} finished them"
          description: "Lengthen the retention, or add workers."
      - alert: BellwetherDeadLetterTopic
        expr: bellwether:problem{kind="dead-letter-topic"}
        for: 5m
        labels: {severity: warning, problem: dead-letter-topic}
        annotations:
          summary: "The dead-letter topic of share group {{ $labels.subject }} can take no letters"
          description: "bellwetherctl doctor gives the details and the remedy."
      - alert: BellwetherQueueExpiringLocks
        expr: bellwether:problem{kind="expiring-locks"}
        for: 5m
        labels: {severity: warning, problem: expiring-locks}
        annotations:
          summary: "The locks of share group {{ $labels.subject }} keep expiring, so its jobs run more than once"
          description: "Set a worker limit, renew the locks, or lengthen them. bellwetherctl doctor gives the command."
      - alert: BellwetherQueueDelayTooLong
        expr: bellwether:problem{kind="delay-too-long"}
        for: 5m
        labels: {severity: warning, problem: delay-too-long}
        annotations:
          summary: "The jobs of share group {{ $labels.subject }} are deleted before they are due"
          description: "Shorten its delay, or keep the jobs longer. bellwetherctl doctor gives the command."
      - alert: BellwetherHeldTopic
        expr: bellwether:problem{kind="held-topic"}
        for: 5m
        labels: {severity: warning, problem: held-topic}
        annotations:
          summary: "Unfinished jobs or dead letters keep topic {{ $labels.subject }} for over twice its retention"
          description: "The topic grows until they are finished or given up. bellwetherctl doctor names the group."
      - alert: BellwetherQueueFailingJobs
        expr: bellwether:problem{kind="failing-jobs"}
        for: 5m
        labels: {severity: warning, problem: failing-jobs}
        annotations:
          summary: "Jobs of share group {{ $labels.subject }} keep failing"
          description: "Find the cause in the workers' logs. bellwetherctl doctor gives the details and the remedy."
      - alert: BellwetherOldTransaction
        expr: bellwether:problem{kind="old-transaction"}
        for: 5m
        labels: {severity: warning, problem: old-transaction}
        annotations:
          summary: "An old transaction holds back the consumers of topic {{ $labels.subject }}"
          description: "bellwetherctl doctor names it. Restart its producer, or abort it as docs/transactions.md describes."
      - alert: BellwetherOverdueTimers
        expr: bellwether:problem{kind="overdue-timers"}
        for: 5m
        labels: {severity: warning, problem: overdue-timers}
        annotations:
          summary: "Timers of {{ $labels.subject }} are due and do not fire"
          description: "bellwetherctl doctor says what they wait for."
      - alert: BellwetherCompactionOverdue
        expr: >
          max by (job) (bellwether_compaction_overdue_passes) > 0
          unless on (job) bellwether:silenced{kind="compaction-overdue"}
        for: 15m
        labels: {severity: warning, problem: compaction-overdue}
        annotations:
          summary: "The leader of {{ $labels.job }} fails to compact {{ $value }} partitions"
          description: "Its log names the partitions and the cause. They grow until that is fixed."
      - alert: BellwetherRetentionCut
        expr: >
          bellwether_log_retention_cut > 0
          unless on (job, log) label_replace(bellwether:silenced{kind="retention-cut"}, "log", "$1", "subject", "(.*)")
        labels: {severity: warning, problem: retention-cut}
        annotations:
          summary: "{{ $labels.instance }} has deleted messages within the retention of topic {{ $labels.log }}"
          description: "Raise the node's --retain-bytes or --retain-age, or shorten the topics' retentions."
      - alert: BellwetherRefusesRequests
        expr: sum by (job, instance, reason) (rate(bellwether_requests_refused_total{reason=~"busy|disk-full|no-majority|unknown"}[5m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps failing requests with the error {{ $labels.reason }}"
          description: "docs/internals/protocol.md says what each error means and what helps."
      - alert: BellwetherEndsSoon
        expr: bellwether:problem{kind="expiry"}
        labels: {severity: warning, problem: expiry}
        annotations:
          summary: "The token or certificate {{ $labels.subject }} has expired, or will within 30 days"
          description: "bellwetherctl doctor gives the date; bellwetherctl token makes a new token."
      - alert: BellwetherDiskStalled
        expr: bellwether_problems{kind="disk-stalled"} > 0
        for: 30s
        labels: {severity: warning, problem: disk-stalled}
        annotations:
          summary: "The disk of {{ $labels.instance }} does not complete writes"
          description: "bellwetherctl doctor gives the details and the remedy."
      - alert: BellwetherDamagedFiles
        expr: bellwether_problems{kind="damaged-files"} > 0
        for: 5m
        labels: {severity: warning, problem: damaged-files}
        annotations:
          summary: "{{ $labels.instance }} has damaged files"
          description: "bellwetherctl doctor gives the details and the remedy."
      - alert: BellwetherMixedVersions
        expr: bellwether:problem{kind="mixed-versions"}
        for: 1h
        labels: {severity: warning, problem: mixed-versions}
        annotations:
          summary: "The members of {{ $labels.job }} run different versions"
          description: "bellwetherctl doctor gives the details and the remedy."
      - alert: BellwetherBackupFailing
        expr: bellwether:problem{kind="backup-failing"}
        for: 5m
        labels: {severity: warning, problem: backup-failing}
        annotations:
          summary: "The backup of {{ $labels.job }} in the bucket is out of date, damaged or unreachable"
          description: "bellwetherctl doctor gives the details and the remedy."
      - alert: BellwetherConsumersWaiting
        expr: bellwether:problem{kind="waiting-consumers"}
        for: 15m
        labels: {severity: warning, problem: waiting-consumers}
        annotations:
          summary: "Consumers wait because their group {{ $labels.subject }} uses the other protocol"
          description: "bellwetherctl doctor gives the details and the remedy."
      - alert: BellwetherGroupStalled
        expr: bellwether:problem{kind="stalled-group"}
        for: 5m
        labels: {severity: warning, problem: stalled-group}
        annotations:
          summary: "Consumer group {{ $labels.subject }} does not advance despite its lag"
          description: "bellwetherctl doctor gives the details and the remedy."
      - alert: BellwetherHostCritical
        expr: bellwether:problem{kind="critical-host"}
        for: 5m
        labels: {severity: warning, problem: critical-host}
        annotations:
          summary: "The agent of the host {{ $labels.subject }} does not reach the cluster"
          description: "bellwetherctl doctor gives the details and the remedy."
      - alert: BellwetherServiceCritical
        expr: bellwether:problem{kind="critical-service"}
        for: 5m
        labels: {severity: warning, problem: critical-service}
        annotations:
          summary: "The service {{ $labels.subject }} fails its health checks"
          description: "bellwetherctl doctor gives the details and the remedy."
      - alert: BellwetherSplitCluster
        expr: >
          (count by (job) (count by (job, cluster_id) (bellwether_member_info)) > 1
          or max by (job) (bellwether:problem{kind="split-cluster"}))
          unless on (job) bellwether:silenced{kind="split-cluster"}
        for: 1m
        labels: {severity: critical, problem: split-cluster}
        annotations:
          summary: "The nodes of the job {{ $labels.job }} belong to different clusters"
          description: "Clients see different data at each. Run bellwetherctl doctor with all addresses. Separate clusters need separate jobs."
      - alert: BellwetherTooFewVoters
        expr: bellwether:problem{kind="too-few-voters"}
        for: 10m
        labels: {severity: warning, problem: too-few-voters}
        annotations:
          summary: "The cluster {{ $labels.job }} has fewer than three voters, and would not survive a failure"
          description: "bellwetherctl doctor gives the details and the remedy."
      - alert: BellwetherNoBackup
        expr: bellwether:problem{kind="no-backup"}
        for: 10m
        labels: {severity: warning, problem: no-backup}
        annotations:
          summary: "The cluster {{ $labels.job }} was restored from a bucket, and makes no backup"
          description: "bellwetherctl doctor gives the details and the remedy."
      - alert: BellwetherOpenAccess
        expr: bellwether:problem{kind="open-access"}
        for: 1h
        labels: {severity: warning, problem: open-access}
        annotations:
          summary: "Member {{ $labels.subject }} serves clients without a token, because of --allow-open"
          description: "bellwetherctl doctor gives the details and the remedy."
      - alert: BellwetherUnusableFile
        expr: bellwether:problem{kind="unusable-file"}
        for: 5m
        labels: {severity: warning, problem: unusable-file}
        annotations:
          summary: "Member {{ $labels.subject }} cannot use a file that its next start needs"
          description: "bellwetherctl doctor gives the details and the remedy."
      - alert: BellwetherLoginFailing
        expr: bellwether:problem{kind="login-failing"}
        for: 5m
        labels: {severity: warning, problem: login-failing}
        annotations:
          summary: "A member cannot use the identity provider or file {{ $labels.subject }}"
          description: "bellwetherctl doctor gives the details and the remedy."
      - alert: BellwetherDifferingFlag
        expr: bellwether:problem{kind="differing-flag"}
        for: 15m
        labels: {severity: warning, problem: differing-flag}
        annotations:
          summary: "The members differ in --{{ $labels.subject }}"
          description: "bellwetherctl doctor gives the details and the remedy."
      - alert: BellwetherClockSkew
        expr: bellwether:problem{kind="clock-skew"}
        for: 5m
        labels: {severity: warning, problem: clock-skew}
        annotations:
          summary: "The clock of member {{ $labels.subject }} is off by more than a minute"
          description: "bellwetherctl doctor gives the details and the remedy."
      - alert: BellwetherRetentionAtRisk
        expr: bellwether:problem{kind="retention-at-risk"}
        for: 5m
        labels: {severity: warning, problem: retention-at-risk}
        annotations:
          summary: "The nodes keep less than the retention of topic {{ $labels.subject }}"
          description: "bellwetherctl doctor gives the details and the remedy."
