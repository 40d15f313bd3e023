# Alerts for Prometheus: rule_files: [prometheus-alerts.yml]. The job's name is that of docs/monitoring.md.
# The label `problem` is the kind under which bellwetherctl doctor lists the same condition.
groups:
  - name: bellwether
    rules:
      - alert: BellwetherNodeDown
        expr: up{job="bellwether"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Bellwether's node {{ $labels.instance }} does not answer"
          description: "The others go on as long as they are a majority. Start it again; if it is gone for good: bellwetherctl remove ID."
      - alert: BellwetherNoLeader
        expr: max by (job) (bellwether_leader_known) == 0
        for: 10s
        labels: {severity: critical, problem: no-leader}
        annotations:
          summary: "No member of Bellwether knows a leader"
          description: "Messages are refused so that none is lost. bellwetherctl status, asked of any member, says who is missing."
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
          summary: "{{ $labels.instance }} has known no leader for a minute"
          description: "It may be cut off from the others; its status says whom it does not reach."
      - alert: BellwetherLeaderChangesOften
        expr: increase(bellwether_leader_changes_total[10m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "The leader changed {{ $value | humanize }} times in ten minutes, as {{ $labels.instance }} saw it"
          description: "Slow disks and overloaded machines do that: compare bellwether_log_sync_seconds with the heartbeat."
      - alert: BellwetherMemberSilent
        expr: min by (job, member) (bellwether_member_reachable) == 0
        for: 2m
        labels: {severity: warning, problem: member-down}
        annotations:
          summary: "Member {{ $labels.member }} does not answer every other member"
          description: "It is down, or a link to it is."
      - alert: BellwetherDiskFull
        expr: bellwether_disk_room == 0
        labels: {severity: critical, problem: disk-full}
        annotations:
          summary: "{{ $labels.instance }} has no free disk space for messages"
          description: "Keys and locks go on. Delete a topic, shorten a retention, or enlarge the disk."
      - alert: BellwetherDiskFilling
        expr: bellwether_disk_used_bytes > 3 * bellwether_disk_free_for_messages_bytes
        labels: {severity: warning, problem: disk-filling}
        annotations:
          summary: "{{ $labels.instance }} has used three quarters of its disk space for messages"
          description: "Give a topic a retention, delete one, or enlarge the disk. bellwetherctl topics shows their sizes."
      - alert: BellwetherTopicFillsDisk
        expr: >
          bellwether_log_fastest_bytes_per_second
          and on (instance) predict_linear(bellwether_disk_free_for_messages_bytes[30m], 4 * 3600) < 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full within four hours, and {{ $labels.log }} grows fastest"
          description: "Stop the topic's producers, or give it a retention by size."
      - alert: BellwetherLimitNear
        expr: bellwether_limit_used >= 0.8 * bellwether_limit_max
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
        expr: histogram_quantile(0.99, rate(bellwether_log_sync_seconds_bucket[5m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} needs {{ $value | humanizeDuration }} to make a write durable"
          description: "Messages are acknowledged that much later, if a majority's disks are as slow."
      - alert: BellwetherMemberBehind
        expr: max by (job) (bellwether_problems{kind="member-behind"}) > 0
        for: 5m
        labels: {severity: warning, problem: member-behind}
        annotations:
          summary: "A member has been behind the others for five minutes; bellwetherctl doctor names it"
          description: "Its disk or the network to it does not keep up."
      - alert: BellwetherReaderFallsBehind
        expr: min by (job, reader, log) (min_over_time(bellwether_reader_behind_messages[15m])) > 1000 and min by (job, reader, log) (delta(bellwether_reader_behind_messages[15m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Consumer group {{ $labels.reader }} lags by at least {{ $value | humanize }} messages in topic {{ $labels.log }}, and does not catch up"
          description: "Its consumers have stopped or are too slow. bellwetherctl groups shows it; if it is gone for good: bellwetherctl group NAME --remove."
      - alert: BellwetherGroupLostMessages
        expr: max by (job, reader, log) (bellwether_reader_lost_messages) > 0
        labels: {severity: warning, problem: lost-messages}
        annotations:
          summary: "{{ $value | humanize }} messages of topic {{ $labels.log }} were deleted before group {{ $labels.reader }} read them"
          description: "Lengthen the retention, or add consumers. The alert ends when the group commits a retained offset."
      - alert: BellwetherOldTransaction
        expr: max by (job) (bellwether_problems{kind="old-transaction"}) > 0
        for: 5m
        labels: {severity: warning, problem: old-transaction}
        annotations:
          summary: "An old transaction holds back the consumers of its partitions"
          description: "bellwetherctl doctor names it. Restart its producer, or abort it as docs/transactions.md describes."
      - alert: BellwetherCompactionOverdue
        expr: max by (job) (bellwether_compaction_overdue_passes) > 0
        for: 15m
        labels: {severity: warning, problem: compaction-overdue}
        annotations:
          summary: "The leader fails to compact {{ $value }} partitions"
          description: "Its log names the partitions and the cause. They grow until that is fixed."
      - alert: BellwetherRetentionCut
        expr: bellwether_log_retention_cut > 0
        labels: {severity: warning, problem: retention-cut}
        annotations:
          summary: "{{ $labels.instance }} has deleted messages within the retention of topic {{ $labels.log }}"
          description: "Raise the node's --retain-bytes or --retain-age, or shorten the topics' retentions."
      - alert: BellwetherRefusesRequests
        expr: sum by (job, instance, reason) (rate(bellwether_requests_refused_total{reason=~"busy|disk-full|no-majority|unknown"}[5m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps answering {{ $labels.reason }}"
          description: "docs/internals/protocol.md says what each error means and what helps."
      - alert: BellwetherEndsSoon
        expr: min by (job) (bellwether_next_end_timestamp_seconds) - time() < 30 * 86400
        labels: {severity: warning, problem: expiry}
        annotations:
          summary: "A token or the certificate of --certificate expires in {{ $value | humanizeDuration }}"
          description: "bellwetherctl status, asked at each node, says which; bellwetherctl token makes a new token."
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
        expr: max by (job) (bellwether_problems{kind="mixed-versions"}) > 0
        for: 1h
        labels: {severity: warning, problem: mixed-versions}
        annotations:
          summary: "The members run different versions"
          description: "bellwetherctl doctor gives the details and the remedy."
      - alert: BellwetherBackupFailing
        expr: max by (job) (bellwether_problems{kind="backup-failing"}) > 0
        for: 5m
        labels: {severity: warning, problem: backup-failing}
        annotations:
          summary: "The backup in the bucket is out of date, damaged or unreachable"
          description: "bellwetherctl doctor gives the details and the remedy."
      - alert: BellwetherConsumersWaiting
        expr: max by (job) (bellwether_problems{kind="waiting-consumers"}) > 0
        for: 15m
        labels: {severity: warning, problem: waiting-consumers}
        annotations:
          summary: "Consumers wait because their group uses the other protocol"
          description: "bellwetherctl doctor gives the details and the remedy."
      - alert: BellwetherGroupStalled
        expr: max by (job) (bellwether_problems{kind="stalled-group"}) > 0
        for: 5m
        labels: {severity: warning, problem: stalled-group}
        annotations:
          summary: "A consumer group does not advance despite its lag"
          description: "bellwetherctl doctor gives the details and the remedy."
      - alert: BellwetherServiceCritical
        expr: max by (job) (bellwether_problems{kind="critical-service"}) > 0
        for: 5m
        labels: {severity: warning, problem: critical-service}
        annotations:
          summary: "A registered service fails its health checks"
          description: "bellwetherctl doctor gives the details and the remedy."
