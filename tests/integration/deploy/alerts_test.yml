# For `promtool test rules`. Each alert fires in one case, and doesn't fire in another one.
rule_files: [../../../deploy/prometheus/alerts.yml]
evaluation_interval: 1m # one alert waits for a week
tests:
  - name: two nodes answer, one without metrics; then that one doesn't answer
    interval: 10s
    input_series:
      - {series: 'up{job="henge", instance="a"}', values: "1x60"}
      - {series: 'up{job="henge", instance="b"}', values: "1x30 0x30"}
      - {series: 'henge_serving{instance="a"}', values: "1x60"}
      - {series: 'henge_ring_version{instance="a"}', values: "7x60"}
      - {series: 'henge_hints_pending{instance="a", peer="b"}', values: "0x60"}
    alert_rule_test:
      - {eval_time: 5m, alertname: HengeNodeDown, exp_alerts: []}
      - eval_time: 4m
        alertname: HengeMetricsMissing
        exp_alerts:
          - exp_labels: {severity: page, job: henge, instance: b}
            exp_annotations:
              summary: b answers, but with the metrics of no node. The other alerts can't fire for it.
              runbook: docs/reference/runbooks.md#hengemetricsmissing
      - {eval_time: 9m, alertname: HengeNoMetrics, exp_alerts: []}
      - {eval_time: 9m, alertname: HengeNodeNotServing, exp_alerts: []}
      - {eval_time: 9m, alertname: HengeStateDisagrees, exp_alerts: []}
      - {eval_time: 9m, alertname: HengeHintsWait, exp_alerts: []}
      - eval_time: 9m
        alertname: HengeNodeDown
        exp_alerts:
          - exp_labels: {severity: page, job: henge, instance: b}
            exp_annotations:
              summary: b answers no scrape. Requests go on while enough owners of each key are up.
              runbook: docs/reference/runbooks.md#hengenodedown
  - name: Prometheus knows no node
    interval: 10s
    input_series:
      - {series: 'up{job="another"}', values: "1x60"}
    alert_rule_test:
      - eval_time: 5m
        alertname: HengeNoMetrics
        exp_alerts:
          - exp_labels: {severity: page, job: henge}
            exp_annotations:
              summary: Prometheus scrapes no node. The other alerts can't fire.
              runbook: docs/reference/runbooks.md#hengenometrics
  - name: a single request fails at one node, and one after the other at another
    interval: 10s
    input_series:
      - {series: 'henge_coordinator_quorum_failures_total{instance="a"}', values: "0x10 1x50"}
      - {series: 'henge_coordinator_quorum_failures_total{instance="b"}', values: "0+1x61"}
    alert_rule_test:
      - eval_time: 6m
        alertname: HengeRequestsWithoutQuorum
        exp_alerts:
          - exp_labels: {severity: page, instance: b}
            exp_annotations:
              summary: Requests at b fail, because too few replicas answer.
              runbook: docs/reference/runbooks.md#hengerequestswithoutquorum
  - name: a tenth of the requests fail at one node; at another one half of them fail, but by faults of the clients
    interval: 10s
    input_series:
      - {series: 'henge_requests_total{instance="a", method="get"}', values: "0+40x60"}
      - {series: 'henge_requests_total{instance="a", method="put"}', values: "0+60x60"}
      - {series: 'henge_request_errors_total{instance="a", code="UNAVAILABLE"}', values: "0+2x60"}
      - {series: 'henge_request_errors_total{instance="a", code="DEADLINE_EXCEEDED"}', values: "0+8x60"}
      - {series: 'henge_requests_total{instance="b", method="put"}', values: "0+100x60"}
      - {series: 'henge_request_errors_total{instance="b", code="ABORTED"}', values: "0+50x60"}
      - {series: 'henge_request_errors_total{instance="b", code="UNAVAILABLE"}', values: "0x10 10x50"}
    alert_rule_test:
      - {eval_time: 4m, alertname: HengeRequestsFail, exp_alerts: []}
      - eval_time: 9m
        alertname: HengeRequestsFail
        exp_alerts:
          - exp_labels: {severity: page, instance: a}
            exp_annotations:
              summary: More than 5 % of the requests at a fail.
              runbook: docs/reference/runbooks.md#hengerequestsfail
  - name: partitions arrive for 20 minutes, and then none for more than an hour
    interval: 10s
    input_series:
      - {series: 'henge_partitions_moving{instance="a"}', values: "500-1x120 380x480"}
      - {series: 'henge_partitions_moving{instance="b"}', values: "500-1x120 380x480"}
    alert_rule_test:
      - {eval_time: 80m, alertname: HengeMovesStand, exp_alerts: []}
      - eval_time: 95m
        alertname: HengeMovesStand
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: Data is to move to other members, and no partition has arrived for an hour.
              runbook: docs/reference/runbooks.md#hengemovesstand
  - name: no partition moves
    interval: 10s
    input_series:
      - {series: 'henge_partitions_moving{instance="a"}', values: "0x600"}
    alert_rule_test:
      - {eval_time: 95m, alertname: HengeMovesStand, exp_alerts: []}
  - name: where keys have several values, those are three at one node and twenty at another
    interval: 10s
    input_series:
      - {series: 'henge_reads_with_siblings_total{instance="a"}', values: "0+10x240"}
      - {series: 'henge_siblings_read_total{instance="a"}', values: "0+30x240"}
      - {series: 'henge_reads_with_siblings_total{instance="b"}', values: "0+10x240"}
      - {series: 'henge_siblings_read_total{instance="b"}', values: "0+200x240"}
    alert_rule_test:
      - eval_time: 39m
        alertname: HengeManySiblings
        exp_alerts:
          - exp_labels: {severity: ticket, instance: b}
            exp_annotations:
              summary: Clients of b write values beside others instead of replacing them. At 100 values a key takes no more.
              runbook: docs/reference/runbooks.md#hengemanysiblings
  - name: the cluster state changes all the time, and after 20 minutes a node hears nothing more of it
    interval: 10s
    input_series:
      - {series: 'henge_ring_version{instance="a"}', values: "1+1x240"}
      - {series: 'henge_ring_version{instance="b"}', values: "0+1x120 120x120"}
    alert_rule_test:
      - {eval_time: 19m, alertname: HengeStateDisagrees, exp_alerts: []}
      - eval_time: 38m
        alertname: HengeStateDisagrees
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: A node uses an old version of the cluster state.
              runbook: docs/reference/runbooks.md#hengestatedisagrees
  - name: the clock of one node is two minutes late, and that of another a few seconds
    interval: 10s
    input_series:
      - {series: 'henge_clock_skew_seconds{instance="a"}', values: "120x60"}
      - {series: 'henge_clock_skew_seconds{instance="b"}', values: "3x60"}
    alert_rule_test:
      - eval_time: 9m
        alertname: HengeClockOff
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a}
            exp_annotations:
              summary: The clock of a differs from those of most members by more than a minute.
              runbook: docs/reference/runbooks.md#hengeclockoff
  - name: a node starts for three minutes; another one serves nobody for longer
    interval: 10s
    input_series:
      - {series: 'henge_serving{instance="a"}', values: "0x18 1x42"}
      - {series: 'henge_serving{instance="b"}', values: "0x60"}
    alert_rule_test:
      - eval_time: 9m
        alertname: HengeNodeNotServing
        exp_alerts:
          - exp_labels: {severity: page, instance: b}
            exp_annotations:
              summary: b lets no client in. `henge status` gives the reason.
              runbook: docs/reference/runbooks.md#hengenodenotserving
  - name: one disk fills within a day, and one slowly; one stays as it is, and one gets emptier
    interval: 1m
    input_series:
      - {series: 'henge_disk_free_bytes{instance="a"}', values: "4320050-6000x130"}
      - {series: 'henge_disk_free_bytes{instance="b"}', values: "4320050-60x130"}
      - {series: 'henge_disk_free_bytes{instance="c"}', values: "4320050x130"}
      - {series: 'henge_disk_free_bytes{instance="d"}', values: "4320050+6000x130"}
    alert_rule_test:
      - {eval_time: 30m, alertname: HengeDiskFilling, exp_alerts: []}
      - eval_time: 2h
        alertname: HengeDiskFilling
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a}
            exp_annotations:
              summary: At the present pace, the disk of a is full in 10h 0m 0s.
              runbook: docs/reference/runbooks.md#hengediskfilling
  - name: one disk is nearly full, and refuses puts but not deletes
    interval: 10s
    input_series:
      - {series: 'henge_disk_refuses{instance="a", request="put"}', values: "1x60"}
      - {series: 'henge_disk_refuses{instance="a", request="delete"}', values: "0x60"}
      - {series: 'henge_disk_refuses{instance="b", request="put"}', values: "0x60"}
    alert_rule_test:
      - eval_time: 5m
        alertname: HengeDiskFull
        exp_alerts:
          - exp_labels: {severity: page, instance: a, request: put}
            exp_annotations:
              summary: "a refuses each put: its disk is nearly full."
              runbook: docs/reference/runbooks.md#hengediskfull
  - name: a node reads a damaged record, and none in the next hour; another node did so long ago
    interval: 1m
    input_series:
      - {series: 'henge_records_quarantined_total{instance="a"}', values: "0x10 1x120"}
      - {series: 'henge_records_quarantined_total{instance="b"}', values: "3x130"}
    alert_rule_test:
      - eval_time: 20m
        alertname: HengeRecordsDamaged
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a}
            exp_annotations:
              summary: a read damaged records. The other owners repair them; check the disk.
              runbook: docs/reference/runbooks.md#hengerecordsdamaged
      - {eval_time: 80m, alertname: HengeRecordsDamaged, exp_alerts: []}
  - name: hints wait half an hour for one member, and longer for another one
    interval: 1m
    input_series:
      - {series: 'henge_hints_pending{instance="a", peer="b"}', values: "5x30 0x60"}
      - {series: 'henge_hints_pending{instance="a", peer="c"}', values: "5x90"}
    alert_rule_test:
      - eval_time: 80m
        alertname: HengeHintsWait
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a, peer: c}
            exp_annotations:
              summary: "a has had hints pending for c for an hour: is that member up?"
              runbook: docs/reference/runbooks.md#hengehintswait
  - name: one member lacks writes of half an hour ago, and another one those of two hours ago
    interval: 10s
    input_series:
      - {series: 'henge_aae_difference_age_seconds{instance="a", peer="b"}', values: "1800x120"}
      - {series: 'henge_aae_difference_age_seconds{instance="a", peer="c"}', values: "7200x120"}
    alert_rule_test:
      - eval_time: 19m
        alertname: HengeReplicasDiffer
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a, peer: c}
            exp_annotations:
              summary: c has lacked writes of a for more than an hour.
              runbook: docs/reference/runbooks.md#hengereplicasdiffer
  - name: certificates expire in 10 days, in 30 days, and never, because a port has none
    interval: 1m
    input_series:
      - {series: 'henge_certificate_expiry_timestamp_seconds{instance="a", port="client"}', values: "864000x30"}
      - {series: 'henge_certificate_expiry_timestamp_seconds{instance="a", port="peer"}', values: "2592000x30"}
      - {series: 'henge_certificate_expiry_timestamp_seconds{instance="b", port="client"}', values: "Inf+0x30"}
    alert_rule_test:
      - eval_time: 20m
        alertname: HengeCertificateExpires
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a, port: client}
            exp_annotations:
              summary: The certificate of a's client port expires within two weeks.
              runbook: docs/reference/runbooks.md#hengecertificateexpires
  - name: an operator mends a wrong access file within two minutes; that of another node stays wrong
    interval: 10s
    input_series:
      - {series: 'henge_security_files_refused{instance="a"}', values: "1x12 0x48"}
      - {series: 'henge_security_files_refused{instance="b"}', values: "1x60"}
    alert_rule_test:
      - eval_time: 9m
        alertname: HengeSecurityFilesRefused
        exp_alerts:
          - exp_labels: {severity: ticket, instance: b}
            exp_annotations:
              summary: b can't use a changed certificate or access file, and goes on with the last good one.
              runbook: docs/reference/runbooks.md#hengesecurityfilesrefused
  - name: a node uses nine tenths of its file descriptors, another one half of them; other programs don't count
    interval: 10s
    input_series:
      - {series: 'process_open_fds{job="henge", instance="a"}', values: "900x120"}
      - {series: 'process_max_fds{job="henge", instance="a"}', values: "1000x120"}
      - {series: 'process_open_fds{job="henge", instance="b"}', values: "500x120"}
      - {series: 'process_max_fds{job="henge", instance="b"}', values: "1000x120"}
      - {series: 'process_open_fds{job="other", instance="c"}', values: "900x120"}
      - {series: 'process_max_fds{job="other", instance="c"}', values: "1000x120"}
    alert_rule_test:
      - eval_time: 19m
        alertname: HengeFewFileDescriptors
        exp_alerts:
          - exp_labels: {severity: ticket, job: henge, instance: a}
            exp_annotations:
              summary: "a has used four fifths of its file descriptors: raise LimitNOFILE."
              runbook: docs/reference/runbooks.md#hengefewfiledescriptors
  - name: an upgrade waits for more than a week
    interval: 1m
    input_series:
      - {series: 'henge_upgrade_waits{instance="a"}', values: "0x10200"}
      - {series: 'henge_upgrade_waits{instance="b"}', values: "1x10200"}
    alert_rule_test:
      - {eval_time: 6d, alertname: HengeUpgradeWaits, exp_alerts: []}
      - eval_time: 169h
        alertname: HengeUpgradeWaits
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: The cluster version has stayed at the previous release for a week, although a node runs the next one.
              runbook: docs/reference/runbooks.md#hengeupgradewaits
  - name: a discovered node disappears with its series; later it is alive, but not connected
    interval: 1m
    input_series:
      - {series: 'henge_members{instance="a", state="dead"}', values: "0x5 1x15 0x20"}
      - {series: 'henge_peer_connected{instance="a", peer="b"}', values: "1x5 0x36"}
    alert_rule_test:
      - {eval_time: 5m, alertname: HengeMemberDead, exp_alerts: []}
      - eval_time: 10m
        alertname: HengeMemberDead
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations:
              summary: "The nodes believe a member dead. `henge status` names it."
              runbook: docs/reference/runbooks.md#hengememberdead
      - {eval_time: 18m, alertname: HengeLinkBroken, exp_alerts: []}
      - {eval_time: 30m, alertname: HengeMemberDead, exp_alerts: []}
      - eval_time: 30m
        alertname: HengeLinkBroken
        exp_alerts:
          - exp_labels: {severity: page, instance: a, peer: b}
            exp_annotations:
              summary: "a has no connection to b, which is alive. The next failure may break a quorum."
              runbook: docs/reference/runbooks.md#hengelinkbroken
  - name: a node is well for ten minutes, and then has one problem of each kind
    interval: 1m
    input_series:
      - {series: 'henge_partitions_lost{instance="a"}', values: "0x10 1x80"}
      - {series: 'henge_disk_stalled{instance="a"}', values: "0x10 1x80"}
      - {series: 'henge_restart_problems{instance="a"}', values: "0x10 1x80"}
      - {series: 'henge_partitions_short_of_copies{instance="a"}', values: "0x10 1x80"}
      - {series: 'henge_partitions_sharing_zone{instance="a"}', values: "0x10 1x80"}
      - {series: 'henge_partitions_paused{instance="a"}', values: "0x10 1x80"}
      - {series: 'henge_log_lines_lost_total{instance="a"}', values: "0x10 1x80"}
      - {series: 'henge_ready{instance="a"}', values: "1x10 0x80"}
      - {series: 'henge_serving{instance="a"}', values: "1x91"}
      - {series: 'henge_members_may_fail{instance="a"}', values: "1x10 0x80"}
      - {series: 'henge_members{instance="a", state="alive"}', values: "3x91"}
      - {series: 'henge_members{instance="a", state="dead"}', values: "0x91"}
    alert_rule_test:
      - {eval_time: 10m, alertname: HengeDataLost, exp_alerts: []}
      - {eval_time: 10m, alertname: HengeDiskStalled, exp_alerts: []}
      - {eval_time: 10m, alertname: HengeCannotRestart, exp_alerts: []}
      - {eval_time: 10m, alertname: HengeNodeNotReady, exp_alerts: []}
      - {eval_time: 10m, alertname: HengeNoMargin, exp_alerts: []}
      - {eval_time: 10m, alertname: HengeCopiesMissing, exp_alerts: []}
      - {eval_time: 10m, alertname: HengeCopiesShareZone, exp_alerts: []}
      - {eval_time: 10m, alertname: HengeMovesPaused, exp_alerts: []}
      - {eval_time: 10m, alertname: HengeLogLinesLost, exp_alerts: []}
      - eval_time: 12m
        alertname: HengeDataLost
        exp_alerts:
          - exp_labels: {severity: page, instance: a}
            exp_annotations:
              summary: "a has rebuilt partitions of which no owner had a whole copy. Keys may be gone."
              runbook: docs/reference/runbooks.md#hengedatalost
      - eval_time: 12m
        alertname: HengeDiskStalled
        exp_alerts:
          - exp_labels: {severity: page, instance: a}
            exp_annotations:
              summary: "The disk of a doesn't finish writes."
              runbook: docs/reference/runbooks.md#hengediskstalled
      - eval_time: 12m
        alertname: HengeLogLinesLost
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a}
            exp_annotations:
              summary: "a has lost lines of its log, perhaps audit lines."
              runbook: docs/reference/runbooks.md#hengeloglineslost
      - eval_time: 20m
        alertname: HengeCannotRestart
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a}
            exp_annotations:
              summary: "a could not start again. `henge doctor` gives the reasons."
              runbook: docs/reference/runbooks.md#hengecannotrestart
      - eval_time: 45m
        alertname: HengeNodeNotReady
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a}
            exp_annotations:
              summary: "a serves clients, but is not ready. Stop no other node."
              runbook: docs/reference/runbooks.md#hengenodenotready
      - eval_time: 30m
        alertname: HengeCopiesMissing
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: "Some partitions have too few copies, and no move makes the missing ones."
              runbook: docs/reference/runbooks.md#hengecopiesmissing
      - eval_time: 75m
        alertname: HengeNoMargin
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: "Requests will fail if one more member does."
              runbook: docs/reference/runbooks.md#hengenomargin
      - eval_time: 75m
        alertname: HengeCopiesShareZone
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: "Some partitions have two copies in one zone."
              runbook: docs/reference/runbooks.md#hengecopiessharezone
      - eval_time: 75m
        alertname: HengeMovesPaused
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: "Moves have been paused for an hour."
              runbook: docs/reference/runbooks.md#hengemovespaused
  - name: a single node has no margin by nature
    interval: 1m
    input_series:
      - {series: 'henge_members_may_fail{instance="a"}', values: "0x90"}
      - {series: 'henge_members{instance="a", state="alive"}', values: "1x90"}
      - {series: 'henge_members{instance="a", state="dead"}', values: "0x90"}
    alert_rule_test:
      - {eval_time: 75m, alertname: HengeNoMargin, exp_alerts: []}
  - name: one node has made one backup, and a new one none
    interval: 1m
    input_series:
      - {series: 'henge_backup_last_success_timestamp_seconds{instance="a"}', values: "3600x3100"}
      - {series: 'henge_backup_last_success_timestamp_seconds{instance="b"}', values: "0x3100"}
    alert_rule_test:
      - {eval_time: 2970m, alertname: HengeBackupOld, exp_alerts: []}
      - eval_time: 3010m
        alertname: HengeBackupOld
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: "The last backup is older than two days."
              runbook: docs/reference/runbooks.md#hengebackupold
  - name: a node meets a block that it can't read, and another one did before its first scrape
    interval: 1m
    input_series:
      - {series: 'henge_storage_unreadable_blocks_total{instance="a"}', values: "0x10 1x120"}
      - {series: 'henge_storage_unreadable_blocks_total{instance="b"}', values: "1x130"}
      - {series: 'henge_records_quarantined_total{instance="b"}', values: "0x130"}
      - {series: 'process_start_time_seconds{instance="b"}', values: "0x130"}
    alert_rule_test:
      - eval_time: 20m
        alertname: HengeRecordsDamaged
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a}
            exp_annotations:
              summary: "a read damaged records. The other owners repair them; check the disk."
              runbook: docs/reference/runbooks.md#hengerecordsdamaged
          - exp_labels: {severity: ticket, instance: b}
            exp_annotations:
              summary: "b read damaged records. The other owners repair them; check the disk."
              runbook: docs/reference/runbooks.md#hengerecordsdamaged
      - {eval_time: 80m, alertname: HengeRecordsDamaged, exp_alerts: []}
  - name: HengeRepliesNotExclusive fires for one of two
    interval: 1m
    input_series:
      - {series: 'henge_typed_replies_total{instance="a",exclusive="false"}', values: "0x5 1+1x40"}
      - {series: 'henge_typed_replies_total{instance="b",exclusive="true"}', values: "0+100x45"}
    alert_rule_test:
      - eval_time: 40m
        alertname: HengeRepliesNotExclusive
        exp_alerts:
          - exp_labels: {severity: page, instance: a, exclusive: "false"}
            exp_annotations:
              summary: "a runs Redis commands without a majority. A lock or a job may be given out twice."
              runbook: docs/reference/runbooks.md#hengerepliesnotexclusive
  - name: HengeTermsKeepChanging fires for one of two
    interval: 1m
    input_series:
      - {series: 'henge_terms_lost_total{instance="a"}', values: "0+1x45"}
      - {series: 'henge_terms_lost_total{instance="b"}', values: "0x30 5000x15"}
    alert_rule_test:
      - eval_time: 40m
        alertname: HengeTermsKeepChanging
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a}
            exp_annotations:
              summary: "a keeps losing its terms as a sequencer. Commands wait for each election."
              runbook: docs/reference/runbooks.md#hengetermskeepchanging
  - name: HengeLoopBusy fires for one of two
    interval: 1m
    input_series:
      - {series: 'henge_loop_busy_microseconds_total{instance="a",shard="0"}', values: "0+57000000x45"}
      - {series: 'henge_loop_busy_microseconds_total{instance="a",shard="1"}', values: "0+30000000x45"}
    alert_rule_test:
      - eval_time: 40m
        alertname: HengeLoopBusy
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a, shard: "0"}
            exp_annotations:
              summary: "The loop of shard 0 on a is nearly always busy. Commands wait for it."
              runbook: docs/reference/runbooks.md#hengeloopbusy
  - name: HengeWritesThrottled fires once for the bucket with a limit, and ends with it
    interval: 1m
    input_series:
      - {series: 'henge_reaping_write_limit{instance="a",bucket="default"}', values: "0x20"}
      - {series: 'henge_reaping_write_limit{instance="a",bucket="web"}', values: "1000x10 stale"}
      - {series: 'henge_reaping_write_limit{instance="b",bucket="web"}', values: "2000x10 stale"}
    alert_rule_test:
      - {eval_time: 13m, alertname: HengeWritesThrottled, exp_alerts: []}
      - eval_time: 5m
        alertname: HengeWritesThrottled
        exp_alerts:
          - exp_labels: {severity: page, bucket: web}
            exp_annotations:
              summary: "The writes of the bucket web are throttled. Its keys are deleted or expire faster than they are erased."
              runbook: docs/reference/runbooks.md#hengewritesthrottled
  - name: HengeWritesWaitForCopy fires for one of two
    interval: 1m
    input_series:
      - {series: 'henge_copy_write_delay_microseconds{instance="a"}', values: "500x20"}
      - {series: 'henge_copy_write_delay_microseconds{instance="b"}', values: "0x20"}
    alert_rule_test:
      - eval_time: 10m
        alertname: HengeWritesWaitForCopy
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a}
            exp_annotations:
              summary: "a throttles writes, because they outrun the copy of a conversion or a split."
              runbook: docs/reference/runbooks.md#hengewriteswaitforcopy
  - name: HengePublishersWait fires for one of two
    interval: 1m
    input_series:
      - {series: 'henge_pubsub_full_queues{instance="a"}', values: "1x20"}
      - {series: 'henge_pubsub_full_queues{instance="b"}', values: "0x20"}
    alert_rule_test:
      - eval_time: 10m
        alertname: HengePublishersWait
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a}
            exp_annotations:
              summary: "a throttles publishers, because their messages outrun a member with subscribers."
              runbook: docs/reference/runbooks.md#hengepublisherswait
  - name: HengeCollectionLarge fires for one of two
    interval: 1m
    input_series:
      - {series: 'henge_typed_largest_collection_bytes{instance="a"}', values: "90x45"}
      - {series: 'henge_typed_collection_limit_bytes{instance="a"}', values: "100x45"}
      - {series: 'henge_typed_largest_collection_bytes{instance="b"}', values: "50x45"}
      - {series: 'henge_typed_collection_limit_bytes{instance="b"}', values: "100x45"}
    alert_rule_test:
      - eval_time: 40m
        alertname: HengeCollectionLarge
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a}
            exp_annotations:
              summary: "A collection on a has four fifths of the memory that it may have. Then additions fail."
              runbook: docs/reference/runbooks.md#hengecollectionlarge
  - name: HengeClientsEvicted fires for one of two
    interval: 1m
    input_series:
      - {series: 'henge_resp_evicted_total{instance="a"}', values: "0x35 2x10"}
      - {series: 'henge_memcached_evicted_total{instance="b"}', values: "3x45"}
    alert_rule_test:
      - eval_time: 40m
        alertname: HengeClientsEvicted
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a}
            exp_annotations:
              summary: "a has closed connections of Redis or Memcached clients that held too much memory."
              runbook: docs/reference/runbooks.md#hengeclientsevicted
  - name: HengeCacheHitRateFalling fires for one of two
    interval: 1m
    input_series:
      - {series: 'henge_cache_hits_total{instance="a",bucket="pages"}', values: "0+900x300 270300+300x45"}
      - {series: 'henge_cache_misses_total{instance="a",bucket="pages"}', values: "0+100x300 30700+700x45"}
      - {series: 'henge_cache_hits_total{instance="a",bucket="cold"}', values: "0+300x346"}
      - {series: 'henge_cache_misses_total{instance="a",bucket="cold"}', values: "0+700x346"}
    alert_rule_test:
      - eval_time: 340m
        alertname: HengeCacheHitRateFalling
        exp_alerts:
          - exp_labels: {severity: ticket, bucket: pages}
            exp_annotations:
              summary: "The hit rate of the cache pages has fallen by more than 30 % of its usual value."
              runbook: docs/reference/runbooks.md#hengecachehitratefalling
