# Alerts on a Henge cluster. Each names its section of docs/reference/runbooks.md: what it means, what to look at, what to type.
groups:
  - name: henge
    rules:
      - alert: HengeNoMetrics
        expr: absent(up{job="henge"})
        for: 2m
        labels: {severity: page}
        annotations:
          summary: Prometheus scrapes no node. The other alerts can't fire.
          runbook: docs/reference/runbooks.md#hengenometrics
      - alert: HengeNodeDown
        expr: up{job="henge"} == 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} answers no scrape. Requests go on while enough owners of each key are up."
          runbook: docs/reference/runbooks.md#hengenodedown
      - alert: HengeMemberDead
        # A target that Prometheus has discovered disappears with its node, and raises no HengeNodeDown.
        expr: max(henge_members{state="dead"}) > 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "The nodes believe a member dead. `henge status` names it."
          runbook: docs/reference/runbooks.md#hengememberdead
      - alert: HengeLinkBroken
        expr: henge_peer_connected == 0 unless on () min_over_time(henge_members{state="dead"}[3m]) > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has no connection to {{ $labels.peer }}, which is alive. The next failure may break a quorum."
          runbook: docs/reference/runbooks.md#hengelinkbroken
      - alert: HengeDataLost
        expr: henge_partitions_lost > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has rebuilt partitions of which no owner had a whole copy. Keys may be gone."
          runbook: docs/reference/runbooks.md#hengedatalost
      - alert: HengeMetricsMissing
        expr: up{job="henge"} == 1 unless on (instance) henge_serving
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} answers, but with the metrics of no node. The other alerts can't fire for it."
          runbook: docs/reference/runbooks.md#hengemetricsmissing
      - alert: HengeNodeNotServing
        expr: henge_serving == 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} lets no client in. `henge status` gives the reason."
          runbook: docs/reference/runbooks.md#hengenodenotserving
      - alert: HengeRequestsWithoutQuorum
        # Longer than the window of the rate: a single failure calls nobody.
        expr: rate(henge_coordinator_quorum_failures_total[3m]) > 0
        for: 4m
        labels: {severity: page}
        annotations:
          summary: "Requests at {{ $labels.instance }} fail, because too few replicas answer."
          runbook: docs/reference/runbooks.md#hengerequestswithoutquorum
      - alert: HengeRequestsFail
        # Without the errors that are the client's own, such as a write that came after another one.
        expr: sum by (instance) (rate(henge_request_errors_total{code=~"UNAVAILABLE|DEADLINE_EXCEEDED|RESOURCE_EXHAUSTED|DATA_LOSS|INTERNAL"}[3m])) / sum by (instance) (rate(henge_requests_total[3m])) > 0.05
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "More than 5 % of the requests at {{ $labels.instance }} fail."
          runbook: docs/reference/runbooks.md#hengerequestsfail
      - alert: HengeDiskFilling
        # The seconds that the free space lasts. The long range evens out compactions.
        expr: henge_disk_free_bytes / -(deriv(henge_disk_free_bytes[3h]) < 0) < 24 * 3600
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "At the present pace, the disk of {{ $labels.instance }} is full in {{ $value | humanizeDuration }}."
          runbook: docs/reference/runbooks.md#hengediskfilling
      - alert: HengeDiskFull
        expr: henge_disk_refuses == 1
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} refuses each {{ $labels.request }}: its disk is nearly full."
          runbook: docs/reference/runbooks.md#hengediskfull
      - alert: HengeDiskStalled
        expr: henge_disk_stalled == 1
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "The disk of {{ $labels.instance }} doesn't finish writes."
          runbook: docs/reference/runbooks.md#hengediskstalled
      - alert: HengeRecordsDamaged
        # The last part is for damage that a node finds before its first scrape, which shows as no increase.
        expr: increase(henge_records_quarantined_total[1h]) > 0 or increase(henge_storage_unreadable_blocks_total[1h]) > 0 or increase(henge_scrub_segments_unreadable_total[1h]) > 0 or increase(henge_hints_set_aside_total[1h]) > 0 or henge_hints_unreadable > 0 or (henge_records_quarantined_total + henge_storage_unreadable_blocks_total > 0 and time() - process_start_time_seconds < 3600)
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} read damaged records. The other owners repair them; check the disk."
          runbook: docs/reference/runbooks.md#hengerecordsdamaged
      - alert: HengeCannotRestart
        expr: henge_restart_problems > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} could not start again. `henge doctor` gives the reasons."
          runbook: docs/reference/runbooks.md#hengecannotrestart
      - alert: HengeNodeNotReady
        expr: henge_ready == 0 and henge_serving == 1
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} serves clients, but is not ready. Stop no other node."
          runbook: docs/reference/runbooks.md#hengenodenotready
      - alert: HengeNoMargin
        expr: min(henge_members_may_fail) == 0 and max(henge_members{state="alive"} + ignoring (state) henge_members{state="dead"}) >= 3
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "Requests will fail if one more member does."
          runbook: docs/reference/runbooks.md#hengenomargin
      - alert: HengeCopiesMissing
        expr: max(henge_partitions_short_of_copies) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "Some partitions have too few copies, and no move makes the missing ones."
          runbook: docs/reference/runbooks.md#hengecopiesmissing
      - alert: HengeCopiesShareZone
        expr: max(henge_partitions_sharing_zone) > 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "Some partitions have two copies in one zone."
          runbook: docs/reference/runbooks.md#hengecopiessharezone
      - alert: HengeHintsWait
        expr: henge_hints_pending > 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has had hints pending for {{ $labels.peer }} for an hour: is that member up?"
          runbook: docs/reference/runbooks.md#hengehintswait
      - alert: HengeReplicasDiffer
        expr: henge_aae_difference_age_seconds > 3600
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.peer }} has lacked writes of {{ $labels.instance }} for more than an hour."
          runbook: docs/reference/runbooks.md#hengereplicasdiffer
      - alert: HengeMovesStand
        expr: max(henge_partitions_moving) > 0 and max(changes(henge_partitions_moving[10m])) == 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: Data is to move to other members, and no partition has arrived for an hour.
          runbook: docs/reference/runbooks.md#hengemovesstand
      - alert: HengeMovesPaused
        expr: max(henge_partitions_paused) > 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "Moves have been paused for an hour."
          runbook: docs/reference/runbooks.md#hengemovespaused
      - alert: HengeManySiblings
        expr: rate(henge_siblings_read_total[10m]) / rate(henge_reads_with_siblings_total[10m]) > 10
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "Clients of {{ $labels.instance }} write values beside others instead of replacing them. At 100 values a key takes no more."
          runbook: docs/reference/runbooks.md#hengemanysiblings
      - alert: HengeStateDisagrees
        # While partitions move, the version rises each second, and no two scrapes see the same one.
        expr: min(henge_ring_version) < max(henge_ring_version offset 5m)
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: A node uses an old version of the cluster state.
          runbook: docs/reference/runbooks.md#hengestatedisagrees
      - alert: HengeClockOff
        expr: henge_clock_skew_seconds > 60
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The clock of {{ $labels.instance }} differs from those of most members by more than a minute."
          runbook: docs/reference/runbooks.md#hengeclockoff
      - alert: HengeCertificateExpires
        expr: henge_certificate_expiry_timestamp_seconds - time() < 1209600
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The certificate of {{ $labels.instance }}'s {{ $labels.port }} port expires within two weeks."
          runbook: docs/reference/runbooks.md#hengecertificateexpires
      - alert: HengeSecurityFilesRefused
        expr: henge_security_files_refused > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} can't use a changed certificate or access file, and goes on with the last good one."
          runbook: docs/reference/runbooks.md#hengesecurityfilesrefused
      - alert: HengeFewFileDescriptors
        expr: process_open_fds{job="henge"} / process_max_fds{job="henge"} > 0.8
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has used four fifths of its file descriptors: raise LimitNOFILE."
          runbook: docs/reference/runbooks.md#hengefewfiledescriptors
      - alert: HengeLogLinesLost
        expr: increase(henge_log_lines_lost_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has lost lines of its log, perhaps audit lines."
          runbook: docs/reference/runbooks.md#hengeloglineslost
      - alert: HengeBackupOld
        # Silent until the first backup. Adapt the age to your schedule.
        expr: time() - min(henge_backup_last_success_timestamp_seconds > 0) > 172800
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "The last backup is older than two days."
          runbook: docs/reference/runbooks.md#hengebackupold
      - alert: HengeUpgradeWaits
        expr: max(henge_upgrade_waits) > 0
        for: 7d
        labels: {severity: ticket}
        annotations:
          summary: The cluster version has stayed at the previous release for a week, although a node runs the next one.
          runbook: docs/reference/runbooks.md#hengeupgradewaits
      - alert: HengeRepliesNotExclusive
        expr: increase(henge_typed_replies_total{exclusive="false"}[5m]) > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} runs Redis commands without a majority. A lock or a job may be given out twice."
          runbook: docs/reference/runbooks.md#hengerepliesnotexclusive
      - alert: HengeTermsKeepChanging
        expr: rate(henge_terms_lost_total[5m]) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} keeps losing its terms as a sequencer. Commands wait for each election."
          runbook: docs/reference/runbooks.md#hengetermskeepchanging
      - alert: HengeLoopBusy
        expr: rate(henge_loop_busy_microseconds_total[5m]) / 1e6 > 0.85
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "The loop of shard {{ $labels.shard }} on {{ $labels.instance }} is nearly always busy. Commands wait for it."
          runbook: docs/reference/runbooks.md#hengeloopbusy
      - alert: HengeWritesThrottled
        expr: max by (bucket) (henge_reaping_write_limit) > 0
        labels: {severity: page}
        annotations:
          summary: "The writes of the bucket {{ $labels.bucket }} are throttled. Its keys are deleted or expire faster than they are erased."
          runbook: docs/reference/runbooks.md#hengewritesthrottled
      - alert: HengeWritesWaitForCopy
        expr: max_over_time(henge_copy_write_delay_microseconds[1m]) > 0
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} throttles writes, because they outrun the copy of a conversion or a split."
          runbook: docs/reference/runbooks.md#hengewriteswaitforcopy
      - alert: HengePublishersWait
        expr: max_over_time(henge_pubsub_full_queues[1m]) > 0
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} throttles publishers, because their messages outrun a member with subscribers."
          runbook: docs/reference/runbooks.md#hengepublisherswait
      - alert: HengeCollectionLarge
        expr: henge_typed_largest_collection_bytes / henge_typed_collection_limit_bytes > 0.8
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "A collection on {{ $labels.instance }} has four fifths of the memory that it may have. Then additions fail."
          runbook: docs/reference/runbooks.md#hengecollectionlarge
      - alert: HengeClientsEvicted
        expr: increase(henge_resp_evicted_total[15m]) > 0 or increase(henge_memcached_evicted_total[15m]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has closed connections of Redis or Memcached clients that held too much memory."
          runbook: docs/reference/runbooks.md#hengeclientsevicted
      - alert: HengeCacheHitRateFalling
        expr: >-
          sum by (bucket) (rate(henge_cache_hits_total[10m]))
          / (sum by (bucket) (rate(henge_cache_hits_total[10m])) + sum by (bucket) (rate(henge_cache_misses_total[10m])))
          < 0.7 * sum by (bucket) (rate(henge_cache_hits_total[6h]))
          / (sum by (bucket) (rate(henge_cache_hits_total[6h])) + sum by (bucket) (rate(henge_cache_misses_total[6h])))
          and sum by (bucket) (rate(henge_cache_misses_total[10m])) > 1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "The hit rate of the cache {{ $labels.bucket }} has fallen by more than 30 % of its usual value."
          runbook: docs/reference/runbooks.md#hengecachehitratefalling
      # Only the nodes of a site have the series below. The label `site` names the other one.
      - alert: HengeSiteAway
        expr: max by (site) (henge_site_connected) == 0 unless on (site) henge_site_behind > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "No node reaches the site {{ $labels.site }}. Writes for it wait, and so do dead records of shared buckets and `expired` events."
          runbook: docs/reference/runbooks.md#hengesiteaway
      - alert: HengeSiteLags
        expr: max by (site) (henge_site_lag_seconds) > 60 and on (site) henge_site_connected > 0
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "The site {{ $labels.site }} is in reach, but lacks writes that are over a minute old. A loss of this site would take them."
          runbook: docs/reference/runbooks.md#hengesitelags
      - alert: HengeSiteBehind
        expr: max by (site) (henge_site_behind) > 0
        labels: {severity: page}
        annotations:
          summary: "The site {{ $labels.site }} runs on old disks, and its links have stopped. It must be removed and added again."
          runbook: docs/reference/runbooks.md#hengesitebehind
      - alert: HengeSiteClockOff
        expr: max by (site) (henge_site_clock_offset_milliseconds) > 1000
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The clock of the site {{ $labels.site }} differs from ours by over a second. The wrong one of two writes may win."
          runbook: docs/reference/runbooks.md#hengesiteclockoff
      - alert: HengeSitesDiffered
        expr: sum by (site) (increase(henge_site_check_shipped_total[1h])) > 0
        labels: {severity: ticket}
        annotations:
          summary: "A check has found records that the site {{ $labels.site }} lacked, and has shipped them."
          runbook: docs/reference/runbooks.md#hengesitesdiffered
