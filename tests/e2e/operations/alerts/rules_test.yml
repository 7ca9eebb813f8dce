# When each alert fires and when it does not, for Prometheus' own checker:
#   promtool test rules tests/e2e/operations/alerts/rules_test.yml
rule_files: [../../../../deploy/prometheus/barnabas.rules.yml]
evaluation_interval: 1m
tests:
  - name: one controller hands over once, and another did long ago
    interval: 1m
    input_series:
      - series: barnabas_controller_handovers_total{instance="a"}
        values: 0x4 1x30
      - series: barnabas_controller_handovers_total{instance="b"}
        values: 3x35
    alert_rule_test:
      - eval_time: 7m
        alertname: ControllerHandedOver
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              runbook: docs/guide/runbooks.md#a-controller-cannot-reach-brokers
              summary: "a could not reach some brokers, and handed over"
              description: barnabas events names the brokers. Check the network between them.
      - { eval_time: 25m, alertname: ControllerHandedOver, exp_alerts: [] }

  - name: a broker is down for ten minutes
    interval: 1m
    input_series:
      - series: kafka_server_replicamanager_underreplicatedpartitions{instance="a"}
        values: 0 3x10 0x10
      - series: kafka_server_replicamanager_underreplicatedpartitions{instance="b"}
        values: 0x20
      - series: kafka_server_replicamanager_underminisrpartitioncount{instance="a"}
        values: 0 1x10 0x10
      - series: kafka_controller_kafkacontroller_offlinepartitionscount{instance="c"}
        values: 0 2x10 0x10
    alert_rule_test:
      - { eval_time: 3m, alertname: UnderReplicated, exp_alerts: [] }
      - eval_time: 8m
        alertname: UnderReplicated
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              runbook: docs/guide/runbooks.md#partitions-are-under-replicated
              summary: 3 partitions have fewer replicas in sync than they should
              description: >-
                One more failure may make them refuse writes. Usual cause: a broker is down or its disk
                is slow or offline. See barnabas status, and barnabas_fsync_seconds of the brokers.
      - { eval_time: 15m, alertname: UnderReplicated, exp_alerts: [] }
      - eval_time: 3m
        alertname: UnderMinIsr
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              runbook: docs/guide/runbooks.md#writes-fail
              summary: 1 partitions refuse writes with acks=all
              description: >-
                Fewer replicas are in sync than min.insync.replicas. Bring the missing brokers back.
      - eval_time: 3m
        alertname: Offline
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              runbook: docs/guide/runbooks.md#a-partition-has-no-leader
              summary: 2 partitions have no leader
              description: >-
                They can neither be written nor read. Usual cause: all brokers that hold acknowledged
                records of them are down, or their disks are offline. See barnabas status and topic describe.
      - { eval_time: 15m, alertname: Offline, exp_alerts: [] }

  - name: one broker returns from a full crash, and a second one ten minutes later
    interval: 1m
    input_series:
      - series: barnabas_cluster_waiting_elections{instance="c"}
        values: 0 4x10 0x10
    alert_rule_test:
      - eval_time: 3m
        alertname: ElectionWaiting
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              runbook: docs/guide/runbooks.md#partitions-wait-after-a-crash-of-all-brokers
              summary: 4 partitions wait for a second replica before electing a leader
              description: >-
                Their replicas restarted uncleanly, and no timer ends the wait. barnabas status names the
                brokers to start. barnabas topic elect --unclean forces the election and may lose records.
      - { eval_time: 15m, alertname: ElectionWaiting, exp_alerts: [] }

  - name: one of three controllers is active, then none, then two
    interval: 1m
    input_series:
      - series: kafka_controller_kafkacontroller_activecontrollercount{instance="a"}
        values: 1x5 0x5 1x5
      - series: kafka_controller_kafkacontroller_activecontrollercount{instance="b"}
        values: 0x5 0x5 1x5
      - series: barnabas_quorum_voters_lost{instance="a"}
        values: 0x8 1x8
      - series: barnabas_quorum_trouble{instance="b"}
        values: 0x16
    alert_rule_test:
      - { eval_time: 4m, alertname: NoController, exp_alerts: [] }
      - eval_time: 9m
        alertname: NoController
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              runbook: docs/guide/runbooks.md#no-controller-is-active
              summary: 0 controllers are active, it should be one
              description: >-
                Without an active controller no leader is elected and nothing can be changed; what is
                led goes on. A majority of the controllers must run and reach each other: see barnabas
                quorum status.
      - eval_time: 15m
        alertname: NoController
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              runbook: docs/guide/runbooks.md#no-controller-is-active
              summary: 2 controllers are active, it should be one
              description: >-
                Without an active controller no leader is elected and nothing can be changed; what is
                led goes on. A majority of the controllers must run and reach each other: see barnabas
                quorum status.
      - { eval_time: 7m, alertname: QuorumDegraded, exp_alerts: [] }
      - eval_time: 12m
        alertname: QuorumDegraded
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              runbook: docs/guide/runbooks.md#a-controller-is-lost
              summary: a controller does not follow the quorum
              description: >-
                One more failure may leave the cluster without a controller. See barnabas quorum status
                and the log of the controller that is lost.

  - name: no controller tells anything, as all of them are down
    interval: 1m
    input_series:
      - series: kafka_controller_kafkacontroller_activecontrollercount{instance="a"}
        values: 1x5 stale
      - series: barnabas_controller_sessions{instance="a"}
        values: 3x5 stale
      - series: up{instance="a"}
        values: 1x5 0x5
    alert_rule_test:
      - { eval_time: 5m, alertname: NoController, exp_alerts: [] }
      - eval_time: 8m
        alertname: NoController
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              runbook: docs/guide/runbooks.md#no-controller-is-active
              summary: 0 controllers are active, it should be one
              description: >-
                Without an active controller no leader is elected and nothing can be changed; what is
                led goes on. A majority of the controllers must run and reach each other: see barnabas
                quorum status.

  - name: one disk fills, one is full enough to matter but does not fill, one fills from nothing
    interval: 1m
    input_series:
      - series: barnabas_disk_free_bytes{instance="fills"}
        values: 40000-150x120
      - series: barnabas_disk_total_bytes{instance="fills"}
        values: 100000x120
      - series: barnabas_disk_free_bytes{instance="rests"}
        values: 20000x120
      - series: barnabas_disk_total_bytes{instance="rests"}
        values: 100000x120
      - series: barnabas_disk_free_bytes{instance="fresh"}
        values: 90000-500x60
      - series: barnabas_disk_total_bytes{instance="fresh"}
        values: 100000x120
    alert_rule_test:
      - { eval_time: 10m, alertname: DiskFillingIn4h, exp_alerts: [] }
      - eval_time: 60m
        alertname: DiskFillingIn4h
        exp_alerts:
          - exp_labels: { severity: warning, instance: fills }
            exp_annotations:
              runbook: docs/guide/runbooks.md#a-disk-is-full
              summary: the disk of fills is full in less than four hours
              description: >-
                At log.dirs.free.min.bytes produce is refused. Lower retention, add a disk, or see which
                topic grows: kafka_log_log_size at /metrics/full.

  - name: a log directory fills beside a fuller one, and a broker's only directory alerts once
    interval: 1m
    input_series:
      - series: barnabas_disk_free_bytes{instance="two"}
        values: 20000x60
      - series: barnabas_disk_total_bytes{instance="two"}
        values: 100000x60
      - series: barnabas_log_dir_free_bytes{instance="two",path="/a"}
        values: 20000x60
      - series: barnabas_log_dir_total_bytes{instance="two",path="/a"}
        values: 100000x60
      - series: barnabas_log_dir_free_bytes{instance="two",path="/b"}
        values: 40000-150x60
      - series: barnabas_log_dir_total_bytes{instance="two",path="/b"}
        values: 100000x60
      - series: barnabas_disk_free_bytes{instance="one"}
        values: 40000-150x60
      - series: barnabas_disk_total_bytes{instance="one"}
        values: 100000x60
      - series: barnabas_log_dir_free_bytes{instance="one",path="/a"}
        values: 40000-150x60
      - series: barnabas_log_dir_total_bytes{instance="one",path="/a"}
        values: 100000x60
    alert_rule_test:
      - eval_time: 60m
        alertname: DiskFillingIn4h
        exp_alerts:
          - exp_labels: { severity: warning, instance: two, path: /b }
            exp_annotations:
              runbook: docs/guide/runbooks.md#a-disk-is-full
              summary: the disk /b of two is full in less than four hours
              description: >-
                At log.dirs.free.min.bytes produce is refused. Lower retention, add a disk, or see which
                topic grows: kafka_log_log_size at /metrics/full.
          - exp_labels: { severity: warning, instance: one, path: /a }
            exp_annotations:
              runbook: docs/guide/runbooks.md#a-disk-is-full
              summary: the disk /a of one is full in less than four hours
              description: >-
                At log.dirs.free.min.bytes produce is refused. Lower retention, add a disk, or see which
                topic grows: kafka_log_log_size at /metrics/full.

  - name: one disk is full, one has a little more than it needs
    interval: 1m
    input_series:
      - series: barnabas_disk_free_bytes{instance="full"}
        values: 2000-100x10 1000x20
      - series: barnabas_disk_free_min_bytes{instance="full"}
        values: 1000x30
      - series: barnabas_disk_free_bytes{instance="enough"}
        values: 1101x30
      - series: barnabas_disk_free_min_bytes{instance="enough"}
        values: 1000x30
    alert_rule_test:
      - { eval_time: 9m, alertname: DiskFull, exp_alerts: [] }
      - eval_time: 25m
        alertname: DiskFull
        exp_alerts:
          - exp_labels: { severity: critical, instance: full }
            exp_annotations:
              runbook: docs/guide/runbooks.md#a-disk-is-full
              summary: "full refuses records, or is about to: its disk is full"
              description: >-
                Reading goes on. Lower retention, or trim or delete topics: produce resumes automatically
                once a tenth more than log.dirs.free.min.bytes is free. Of several log directories, only
                the full one refuses records: see barnabas_log_dir_free_bytes.

  - name: one disk stays slow, one recovers
    interval: 1m
    input_series:
      - series: barnabas_disk_slow_sync_seconds{instance="slow"}
        values: 0.6x10
      - series: barnabas_disk_slow_sync_seconds{instance="recovered"}
        values: 0.6x2 0x8
    alert_rule_test:
      - { eval_time: 4m, alertname: DiskSlow, exp_alerts: [] }
      - eval_time: 6m
        alertname: DiskSlow
        exp_alerts:
          - exp_labels: { severity: warning, instance: slow }
            exp_annotations:
              runbook: docs/guide/runbooks.md#a-disk-is-slow
              summary: "a sync on slow takes up to 0.6 s"
              description: >-
                acks=all waits for this disk unless it is demoted. Check the device with iostat -x, and
                the IOPS limit of the volume.

  - name: broker 1 keeps relapsing, 2 is only reported, and 3 is demoted once
    interval: 1m
    input_series:
      - series: barnabas_broker_sick{instance="c1",broker="1"}
        values: 1 0 1 0 1 0 1 0
      - series: barnabas_broker_demoted{instance="c1",broker="1"}
        values: 1 0 1 0 1 0 1 0
      - series: barnabas_broker_sick{instance="c1",broker="2"}
        values: 1x7
      - series: barnabas_broker_demoted{instance="c1",broker="2"}
        values: 0x7
      - series: barnabas_broker_sick{instance="c1",broker="3"}
        values: 0 0 1 0x4
      - series: barnabas_broker_demoted{instance="c1",broker="3"}
        values: 0 0 1 0x4
    alert_rule_test:
      - { eval_time: 2m, alertname: BrokerDemoted, exp_alerts: [] }
      - eval_time: 5m
        alertname: BrokerDemoted
        exp_alerts:
          - exp_labels: { severity: warning, broker: "1" }
            exp_annotations:
              runbook: docs/guide/runbooks.md#a-broker-is-demoted-or-sick
              summary: "broker 1 or one of its log directories is demoted"
              description: >-
                Writes go on with one replica less. barnabas status shows the cause and the evidence.
      - eval_time: 5m
        alertname: BrokerSick
        exp_alerts:
          - exp_labels: { severity: critical, broker: "2" }
            exp_annotations:
              runbook: docs/guide/runbooks.md#a-broker-is-demoted-or-sick
              summary: "broker 2 is sick, and the controller has not demoted it"
              description: >-
                acks=all may be slow or stopped. barnabas status shows the cause, and barnabas node drain
                demotes the broker.

  - name: one broker repairs its damage, one cannot
    interval: 1m
    input_series:
      - series: barnabas_damaged_ranges{instance="lost"}
        values: 2x10
      - series: barnabas_damaged_ranges{instance="repaired"}
        values: 1 0x9
    alert_rule_test:
      - { eval_time: 1m, alertname: RecordsDamaged, exp_alerts: [] }
      - eval_time: 3m
        alertname: RecordsDamaged
        exp_alerts:
          - exp_labels: { severity: critical, instance: lost }
            exp_annotations:
              runbook: docs/guide/runbooks.md#records-or-files-are-damaged
              summary: lost has 2 damaged offset ranges that are not repaired
              description: >-
                barnabas status and barnabas_damaged_offsets name the partitions and offsets. Start any
                stopped replica, restore the segment, or give the records up with discard.damaged.offsets.

  - name: damaged files are found at a start and in a scrub, and the alert ends after a day
    interval: 1m
    input_series:
      - series: barnabas_damaged_files_total{instance="started"}
        values: 1x3200
      - series: barnabas_damaged_files_total{instance="scrubbed"}
        values: 0x1500 1x1700
      - series: process_start_time_seconds{instance="started"}
        values: 0x3200
      - series: process_start_time_seconds{instance="scrubbed"}
        values: 0x3200
    alert_rule_test:
      - eval_time: 3m
        alertname: FilesDamaged
        exp_alerts:
          - exp_labels: { severity: warning, instance: started }
            exp_annotations:
              runbook: docs/guide/runbooks.md#records-or-files-are-damaged
              summary: started has found damaged files within a day
              description: &damaged_files >-
                The broker has replaced them, and its log names them. After a power cut, a damaged journal
                can cost records that have no other replica. Check the device with dmesg and smartctl.
      - eval_time: 26h
        alertname: FilesDamaged
        exp_alerts:
          - exp_labels: { severity: warning, instance: scrubbed }
            exp_annotations:
              runbook: docs/guide/runbooks.md#records-or-files-are-damaged
              summary: scrubbed has found damaged files within a day
              description: *damaged_files
      - { eval_time: 51h, alertname: FilesDamaged, exp_alerts: [] }

  - name: a group falls behind, one keeps up, one stands still far behind
    interval: 1m
    input_series:
      - series: barnabas_group_lag_records{group="slow"}
        values: 0+500x60
      - series: barnabas_group_lag_records{group="good"}
        values: 10x60
      - series: barnabas_group_lag_records{group="stands"}
        values: 5000x60
    alert_rule_test:
      - { eval_time: 10m, alertname: LagGrowing, exp_alerts: [] }
      - eval_time: 40m
        alertname: LagGrowing
        exp_alerts:
          - exp_labels: { severity: warning, group: slow }
            exp_annotations:
              runbook: docs/guide/runbooks.md#consumer-lag-grows
              summary: "group slow falls behind: 20000 records"
              description: >-
                It consumes more slowly than is produced, or not at all. barnabas group describe shows
                its members; barnabas_group_lag_seconds how old what it reads is.

  - name: a group commits in some partitions only, and another one stores its offsets elsewhere
    interval: 1m
    input_series:
      - series: barnabas_group_uncommitted_records{group="stuck"}
        values: 0+500x40
      - series: barnabas_group_lag_records{group="stuck"}
        values: 0x40
      - series: barnabas_group_state{group="stuck", state="Stable"}
        values: 1x40
      - series: barnabas_group_uncommitted_records{group="external"}
        values: 0+500x40
      - series: barnabas_group_state{group="external", state="Stable"}
        values: 1x40
    alert_rule_test:
      - { eval_time: 10m, alertname: GroupDoesNotCommit, exp_alerts: [] }
      - eval_time: 40m
        alertname: GroupDoesNotCommit
        exp_alerts:
          - exp_labels: { severity: warning, group: stuck }
            exp_annotations:
              runbook: docs/guide/runbooks.md#consumer-lag-grows
              summary: "group stuck commits nothing in partitions with 20000 records"
              description: >-
                Its lag omits them. A member may be stuck before its first commit there. barnabas group
                describe names the partitions and their members.

  - name: one group keeps rebalancing, another finishes, and a slow consumer is removed
    interval: 1m
    input_series:
      - series: barnabas_group_state{group="stuck", state="Reconciling"}
        values: 1x30
      - series: barnabas_group_state{group="fine", state="Reconciling"}
        values: 1 1 stale
      - series: barnabas_group_state{group="fine", state="Stable"}
        values: _ _ 1x28
      - series: barnabas_group_rebalances_total{instance="one", reason="revocation_timed_out"}
        values: 0x9 1x20
      - series: barnabas_group_rebalances_total{instance="one", reason="member_joined"}
        values: 0+1x30
    alert_rule_test:
      - { eval_time: 5m, alertname: GroupRebalanceStuck, exp_alerts: [] }
      - { eval_time: 5m, alertname: GroupMembersTooSlow, exp_alerts: [] }
      - eval_time: 15m
        alertname: GroupRebalanceStuck
        exp_alerts:
          - exp_labels: { severity: warning, group: stuck }
            exp_annotations:
              runbook: docs/guide/runbooks.md#a-group-keeps-rebalancing
              summary: "group stuck has been rebalancing for 10 minutes"
              description: >-
                Some of its partitions may have no consumer. barnabas doctor names a member that holds it up,
                and barnabas group describe shows the reason of the last rebalance.
      - eval_time: 15m
        alertname: GroupMembersTooSlow
        exp_alerts:
          - exp_labels: { severity: warning, instance: one, reason: revocation_timed_out }
            exp_annotations:
              runbook: docs/guide/runbooks.md#a-group-keeps-rebalancing
              summary: "one removed a consumer that kept its revoked partitions"
              description: >-
                The consumer did not respond within its max.poll.interval.ms. The broker's log names the group
                and the member. Lower its max.poll.records, or raise the interval.

  - name: one broker keeps closing slow clients, another closed a few once
    interval: 1m
    input_series:
      - series: barnabas_connections_limited_total{instance="busy", limit="max.connections.per.ip"}
        values: 0+5x30
      - series: barnabas_connections_limited_total{instance="calm", limit="max.connections.per.ip"}
        values: 0 0 3x28
    alert_rule_test:
      - { eval_time: 5m, alertname: ClientsLimited, exp_alerts: [] }
      - eval_time: 20m
        alertname: ClientsLimited
        exp_alerts:
          - exp_labels: { severity: warning, instance: busy, limit: max.connections.per.ip }
            exp_annotations:
              runbook: docs/guide/runbooks.md#clients-are-throttled-or-refused
              summary: "busy keeps closing connections at max.connections.per.ip"
              description: >-
                The broker's log names the addresses. Fix those clients, or raise the setting.

  - name: one broker keeps refusing producers, another refused a few once
    interval: 1m
    input_series:
      - series: barnabas_limit_refusals_total{instance="busy", limit="user_producers"}
        values: 0+5x30
      - series: barnabas_limit_refusals_total{instance="busy", limit="connections"}
        values: 0+5x30
      - series: barnabas_limit_refusals_total{instance="calm", limit="user_producers"}
        values: 0 0 3x28
    alert_rule_test:
      - { eval_time: 5m, alertname: ClientsRefused, exp_alerts: [] }
      - eval_time: 20m
        alertname: ClientsRefused
        exp_alerts:
          - exp_labels: { severity: warning, instance: busy, limit: user_producers }
            exp_annotations:
              runbook: docs/guide/runbooks.md#clients-are-throttled-or-refused
              summary: "busy keeps refusing clients at the limit user_producers"
              description: barnabas status names the last refused client and the fix.

  - name: a producer stays over its quota
    interval: 1m
    input_series:
      - series: barnabas_quota_throttle_seconds_total{instance="busy",quota="producer_byte_rate"}
        values: 0+30x30
      - series: barnabas_quota_throttle_seconds_total{instance="busy",quota="consumer_byte_rate"}
        values: 0+1x30
    alert_rule_test:
      - { eval_time: 10m, alertname: ClientsThrottled, exp_alerts: [] }
      - eval_time: 25m
        alertname: ClientsThrottled
        exp_alerts:
          - exp_labels: { severity: warning, instance: busy, quota: producer_byte_rate }
            exp_annotations:
              runbook: docs/guide/runbooks.md#clients-are-throttled-or-refused
              summary: "busy keeps throttling clients at producer_byte_rate"
              description: >-
                The broker's log names the clients. barnabas quota list shows the limits.

  - name: an upgrade is finalized on one cluster and forgotten on another
    interval: 5m
    input_series:
      - series: barnabas_metadata_version_supported{instance="forgotten"}
        values: 2x2100
      - series: barnabas_metadata_version{instance="forgotten"}
        values: 1x2100
      - series: barnabas_metadata_version_supported{instance="done"}
        values: 2x2100
      - series: barnabas_metadata_version{instance="done"}
        values: 1x100 2x2000
    alert_rule_test:
      - { eval_time: 6d, alertname: UpgradeNotFinalized, exp_alerts: [] }
      - eval_time: 7d1h
        alertname: UpgradeNotFinalized
        exp_alerts:
          - exp_labels: { severity: warning, instance: forgotten }
            exp_annotations:
              runbook: docs/guide/runbooks.md#a-backup-or-an-upgrade-is-overdue
              summary: "forgotten runs a release whose upgrade is not finalized"
              description: >-
                The new release's features stay off until barnabas upgrade finalize. See barnabas
                upgrade status.

  - name: a recovery waits, and one broker keeps logs
    interval: 1m
    input_series:
      - series: barnabas_recovery_pending{instance="controller"}
        values: 1x10 0x60
      - series: barnabas_kept_replicas{instance="late"}
        values: 2x70
      - series: barnabas_kept_replicas{instance="other"}
        values: 0x70
    alert_rule_test:
      - eval_time: 6m
        alertname: RecoveryPending
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              runbook: docs/guide/runbooks.md#no-controller-is-active
              summary: "a disaster recovery is not finished, and brokers accept no clients"
              description: Start every broker, then run barnabas quorum resume.
      - { eval_time: 12m, alertname: RecoveryPending, exp_alerts: [] }
      - eval_time: 65m
        alertname: KeptReplicas
        exp_alerts:
          - exp_labels: { severity: warning, instance: late }
            exp_annotations:
              runbook: docs/guide/runbooks.md#a-broker-has-kept-records
              summary: "late keeps 2 logs from before a recovery or an election"
              description: Read its *-kept directories with barnabas log dump, then delete them.

  - name: one broker's uploads fall behind, and another's catch up after each segment
    interval: 5m
    input_series:
      - series: barnabas_tier_backlog_bytes{instance="slow"}
        values: 1000000000+500000000x12
      - series: barnabas_tier_backlog_bytes{instance="fast"}
        values: 0 2e9 0 2e9 0 2e9 0 2e9 0 2e9 0 2e9 4e9
    alert_rule_test:
      - eval_time: 60m
        alertname: TierUploadsBehind
        exp_alerts:
          - exp_labels: { severity: warning, instance: slow }
            exp_annotations:
              runbook: docs/guide/runbooks.md#uploads-or-a-mirror-fall-behind
              summary: "slow uploads tiered segments more slowly than they are written"
              description: Run barnabas tier status. Look for an open transaction, or raise remote.log.manager.copier.thread.pool.size.

  - name: one mirror loses its source, one is paused, and one catches up
    interval: 1m
    input_series:
      - series: barnabas_mirror_lag_seconds{instance="b1", mirror="lost"}
        values: 0+60x30
      - series: barnabas_mirror_lag_seconds{instance="b2", mirror="lost"}
        values: 0x30
      - series: barnabas_mirror_paused{instance="b1", mirror="lost"}
        values: 0x30
      - series: barnabas_mirror_lag_seconds{instance="b1", mirror="paused"}
        values: 0+60x30
      - series: barnabas_mirror_paused{instance="b1", mirror="paused"}
        values: 1x30
      - series: barnabas_mirror_lag_seconds{instance="b1", mirror="brief"}
        values: 0+60x15 0x14
    alert_rule_test:
      - eval_time: 15m
        alertname: MirrorLagging
        exp_alerts: []
      - eval_time: 25m
        alertname: MirrorLagging
        exp_alerts:
          - exp_labels: { severity: warning, mirror: lost }
            exp_annotations:
              runbook: docs/guide/runbooks.md#uploads-or-a-mirror-fall-behind
              summary: "mirror lost is more than five minutes behind its source"
              description: Run barnabas mirror status. Check the link to the source and the throttle; a failover now would lose these records.

  - name: one mirror has a forgotten producer, and one is reversed at once
    interval: 1m
    input_series:
      - series: barnabas_mirror_late_records{instance="b1", mirror="forgotten"}
        values: 0 0 1x10
      - series: barnabas_mirror_late_records{instance="b2", mirror="forgotten"}
        values: 0x12
      - series: barnabas_mirror_late_records{instance="b1", mirror="reversed"}
        values: 0 0 0 0 5 0x7
    alert_rule_test:
      - { eval_time: 3m, alertname: MirrorLateWrites, exp_alerts: [] }
      - eval_time: 6m
        alertname: MirrorLateWrites
        exp_alerts:
          - exp_labels: { severity: warning, mirror: forgotten }
            exp_annotations:
              runbook: docs/guide/runbooks.md#the-source-took-writes-after-a-promotion
              summary: "the source of mirror forgotten has records that were not copied before the promotion"
              description: Run barnabas mirror status. Move the client that still writes to the source, and save what it wrote.

  - name: the backup job stops after one hour, the controllers restart and miss a scrape, and the cluster is removed
    interval: 5m
    input_series:
      - series: barnabas_quorum_last_backup_timestamp_seconds{instance="active"}
        values: 0x11 3600x20 0x575 stale 0x22
      - series: barnabas_quorum_last_backup_timestamp_seconds{instance="standby"}
        values: 0x608 stale 0x22
    alert_rule_test:
      - { eval_time: 49h30m, alertname: MetadataBackupOld, exp_alerts: [] }
      - { eval_time: 54h, alertname: MetadataBackupOld, exp_alerts: [] }
      - eval_time: 51h
        alertname: MetadataBackupOld
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              runbook: docs/guide/runbooks.md#a-backup-or-an-upgrade-is-overdue
              summary: "the last metadata backup is more than two days old"
              description: Check the job that runs barnabas quorum backup.

  - name: one node's certificate expires in 20 days and its new one is bad, another's lasts, a third has none
    interval: 1m
    input_series:
      - series: barnabas_tls_certificate_expiry_timestamp_seconds{instance="soon", listener="SSL"}
        values: 1728000x30
      - series: barnabas_tls_certificate_expiry_timestamp_seconds{instance="later", listener="SSL"}
        values: 8640000x30
      - series: barnabas_tls_certificate_expiry_timestamp_seconds{instance="plaintext"}
        values: 0x30
      - series: barnabas_tls_reload_failing{instance="soon", listener="SSL"}
        values: 1x30
      - series: barnabas_tls_reload_failing{instance="later", listener="SSL"}
        values: 1 0x29
    alert_rule_test:
      - eval_time: 20m
        alertname: CertificateExpiring
        exp_alerts:
          - exp_labels: { severity: warning, instance: soon, listener: SSL }
            exp_annotations:
              runbook: docs/guide/runbooks.md#a-certificate-needs-attention
              summary: "soon: a certificate of SSL expires within 30 days"
              description: >-
                Renew it (barnabas tls init DIR --renew) and replace the file; the node reloads it. For a
                CA, see the security guide.
      - eval_time: 20m
        alertname: CertificateReloadFailing
        exp_alerts:
          - exp_labels: { severity: warning, instance: soon, listener: SSL }
            exp_annotations:
              runbook: docs/guide/runbooks.md#a-certificate-needs-attention
              summary: "soon cannot load the new certificates of SSL"
              description: >-
                The node still uses the old certificates, and may not start again. Its log names the file.

  - name: a transaction stays open on one broker, and short ones follow each other on another
    interval: 1m
    input_series:
      - series: barnabas_log_last_stable_lag_max{instance="stuck"}
        values: 7x30
      - series: barnabas_log_open_transaction_max_seconds{instance="stuck"}
        values: 0+60x30
      - series: barnabas_log_last_stable_lag_max{instance="busy"}
        values: 50000x30
      - series: barnabas_log_open_transaction_max_seconds{instance="busy"}
        values: 1x30
    alert_rule_test:
      - { eval_time: 2m, alertname: LastStableOffsetBlocked, exp_alerts: [] }
      - eval_time: 6m
        alertname: LastStableOffsetBlocked
        exp_alerts:
          - exp_labels: { severity: warning, instance: stuck }
            exp_annotations:
              runbook: docs/guide/runbooks.md#a-transaction-blocks-consumers
              summary: "a transaction on stuck holds 7 offsets back from read_committed consumers"
              description: >-
                barnabas doctor names the transaction, and kafka_cluster_partition_laststableoffsetlag at
                /metrics/full the partition. Restart its producer, or run barnabas txn abort.
      - { eval_time: 18m, alertname: TransactionHanging, exp_alerts: [] }
      - eval_time: 25m
        alertname: TransactionHanging
        exp_alerts:
          - exp_labels: { severity: critical, instance: stuck }
            exp_annotations:
              runbook: docs/guide/runbooks.md#a-transaction-blocks-consumers
              summary: "a transaction in a partition of stuck has been open for more than 15 minutes"
              description: >-
                That exceeds the default transaction.max.timeout.ms, so a timeout may never end it. Run
                barnabas txn find-hanging --all.

  - name: one share group and one broker stay in trouble, others were briefly
    interval: 1m
    input_series:
      - series: barnabas_share_blocked_partitions{instance="a",group="stuck"}
        values: 1x30
      - series: barnabas_share_blocked_partitions{instance="a",group="calm"}
        values: 0 1 0x28
      - series: barnabas_share_held_partitions{instance="a",group="stuck"}
        values: 1x30
      - series: barnabas_share_held_partitions{instance="a",group="calm"}
        values: 0 1 0x28
      - series: barnabas_share_state_write_failures_total{instance="stuck"}
        values: 0+5x30
      - series: barnabas_share_state_write_failures_total{instance="calm"}
        values: 0 0 3x28
      - series: barnabas_share_over_limit_total{instance="stuck"}
        values: 0+5x30
      - series: barnabas_share_over_limit_total{instance="calm"}
        values: 0 0 3x28
    alert_rule_test:
      - { eval_time: 2m, alertname: ShareDeadLettersBlocked, exp_alerts: [] }
      - eval_time: 20m
        alertname: ShareDeadLettersBlocked
        exp_alerts:
          - exp_labels: { severity: critical, group: stuck }
            exp_annotations:
              runbook: docs/guide/runbooks.md#a-share-group-stops-delivering
              summary: "share group stuck cannot write to its dead letter topic"
              description: >-
                Its failed records are kept, and new deliveries stop at
                share.partition.max.waiting.records. barnabas doctor names the cause.
      - { eval_time: 2m, alertname: ShareHeldByKey, exp_alerts: [] }
      - eval_time: 20m
        alertname: ShareHeldByKey
        exp_alerts:
          - exp_labels: { severity: warning, group: stuck }
            exp_annotations:
              runbook: docs/guide/runbooks.md#a-share-group-stops-delivering
              summary: "one key holds back a partition of share group stuck"
              description: >-
                The key's records fill the look-ahead, so later records of other keys wait too.
                barnabas share describe names the key.
      - { eval_time: 2m, alertname: ShareStateUnavailable, exp_alerts: [] }
      - eval_time: 20m
        alertname: ShareStateUnavailable
        exp_alerts:
          - exp_labels: { severity: critical, instance: stuck }
            exp_annotations:
              runbook: docs/guide/runbooks.md#a-share-group-stops-delivering
              summary: "stuck cannot store the acknowledgements of share consumers"
              description: >-
                A partition of __share_group_state has no leader or too few in-sync replicas, so
                delivery has stopped. barnabas doctor names the partition.
      - { eval_time: 2m, alertname: ShareLimitReached, exp_alerts: [] }
      - eval_time: 20m
        alertname: ShareLimitReached
        exp_alerts:
          - exp_labels: { severity: warning, instance: stuck }
            exp_annotations:
              runbook: docs/guide/runbooks.md#clients-are-throttled-or-refused
              summary: "stuck keeps refusing share consumers"
              description: >-
                Raise group.share.max.share.sessions or share.fetch.max.share.partitions.

  - name: one transaction coordinator is stuck and at its limit, another was briefly
    interval: 1m
    input_series:
      - series: barnabas_txn_oldest_prepared_seconds{instance="stuck"}
        values: 0+60x30
      - series: barnabas_txn_oldest_prepared_seconds{instance="calm"}
        values: 0 70 0x28
      - series: barnabas_txn_over_limit_total{instance="stuck"}
        values: 0+5x30
      - series: barnabas_txn_over_limit_total{instance="calm"}
        values: 0 0 3x28
    alert_rule_test:
      - { eval_time: 2m, alertname: TransactionMarkersStuck, exp_alerts: [] }
      - eval_time: 20m
        alertname: TransactionMarkersStuck
        exp_alerts:
          - exp_labels: { severity: critical, instance: stuck }
            exp_annotations:
              runbook: docs/guide/runbooks.md#a-transaction-blocks-consumers
              summary: "stuck cannot write the markers of a decided transaction"
              description: >-
                One of its partitions has no leader or too few in-sync replicas. Its producer and
                read_committed consumers wait. barnabas txn list and txn describe name the partitions.
      - { eval_time: 2m, alertname: TransactionLimitReached, exp_alerts: [] }
      - eval_time: 20m
        alertname: TransactionLimitReached
        exp_alerts:
          - exp_labels: { severity: warning, instance: stuck }
            exp_annotations:
              runbook: docs/guide/runbooks.md#clients-are-throttled-or-refused
              summary: "stuck keeps refusing transactional ids or partitions"
              description: >-
                Producers get POLICY_VIOLATION. Make them reuse their ids, or raise
                transaction.state.max.ids.per.partition or transaction.max.partitions.

  - name: a broker denies its followers, one has no authorizer, and an audit log cannot be written
    interval: 1m
    input_series:
      - series: barnabas_cluster_action_denials_total{instance="strict"}
        values: 0+60x70
      - series: barnabas_cluster_action_denials_total{instance="open"}
        values: 0x10 1x60
      - series: barnabas_authorizer_enabled{instance="strict"}
        values: 1x70
      - series: barnabas_authorizer_enabled{instance="open"}
        values: 0x70
      - series: barnabas_audit_write_errors_total{instance="strict"}
        values: 0x10 3x60
    alert_rule_test:
      - eval_time: 15m
        alertname: ReplicationDenied
        exp_alerts:
          - exp_labels: { severity: critical, instance: strict }
            exp_annotations:
              runbook: docs/guide/runbooks.md#logins-or-requests-are-denied
              summary: "strict keeps denying requests that need ClusterAction"
              description: Its audit log names the principal. If that is a broker, run barnabas doctor.
      - { eval_time: 30m, alertname: AuthorizerMissing, exp_alerts: [] }
      - eval_time: 65m
        alertname: AuthorizerMissing
        exp_alerts:
          - exp_labels: { severity: warning, instance: open }
            exp_annotations:
              runbook: docs/guide/runbooks.md#logins-or-requests-are-denied
              summary: "open allows every request, while other nodes enforce ACLs"
              description: Set authorizer.class.name and super.users on it, and restart it.
      - eval_time: 15m
        alertname: AuditLogFailing
        exp_alerts:
          - exp_labels: { severity: warning, instance: strict }
            exp_annotations:
              runbook: docs/guide/runbooks.md#logins-or-requests-are-denied
              summary: "strict cannot write its audit log, and loses events"
              description: Its log names the file and the error.
      - { eval_time: 40m, alertname: AuditLogFailing, exp_alerts: [] }

  - interval: 1m
    input_series:
      - series: barnabas_login_failures_total{instance="bad", mechanism="PLAIN"}
        values: 0+60x30
      - series: barnabas_login_failures_total{instance="calm", mechanism="PLAIN"}
        values: 0+1x30
      - series: barnabas_jwks_refresh_failing{instance="bad"}
        values: 1x30
      - series: barnabas_jwks_refresh_failing{instance="calm"}
        values: 1 1 0x28
    alert_rule_test:
      - { eval_time: 3m, alertname: LoginsFailing, exp_alerts: [] }
      - eval_time: 25m
        alertname: LoginsFailing
        exp_alerts:
          - exp_labels: { severity: warning, instance: bad }
            exp_annotations:
              runbook: docs/guide/runbooks.md#logins-or-requests-are-denied
              summary: "logins keep failing at bad"
              description: A client has a wrong password or protocol, or is guessing. The audit log names the user and the address.
      - { eval_time: 3m, alertname: JwksUnavailable, exp_alerts: [] }
      - eval_time: 25m
        alertname: JwksUnavailable
        exp_alerts:
          - exp_labels: { severity: warning, instance: bad }
            exp_annotations:
              runbook: docs/guide/runbooks.md#logins-or-requests-are-denied
              summary: "bad cannot read its JWKS"
              description: Tokens signed with a new key cannot log in. The log of the node says why the read fails.

  - name: moves progress for 40 minutes, then stall, and are then blocked
    interval: 1m
    input_series:
      - series: barnabas_moves_remaining_bytes{instance="active"}
        values: 0x4 9000-100x35 5500x70
      - series: barnabas_moves_blocked{instance="active"}
        values: 0x9 1x3 0x66 1x30
      - series: barnabas_decommission_blocked_brokers{instance="active"}
        values: 0x110
    alert_rule_test:
      - { eval_time: 13m, alertname: MovesBlocked, exp_alerts: [] }
      - { eval_time: 39m, alertname: MovesStalled, exp_alerts: [] }
      - eval_time: 75m
        alertname: MovesStalled
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              runbook: docs/guide/runbooks.md#moves-do-not-finish
              summary: "partition moves make no progress"
              description: The throttle must exceed the rate of the producers. Raise it with --throttle.
      - { eval_time: 100m, alertname: MovesStalled, exp_alerts: [] }
      - eval_time: 100m
        alertname: MovesBlocked
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              runbook: docs/guide/runbooks.md#moves-do-not-finish
              summary: "a partition move or a decommission cannot proceed"
              description: barnabas partition moves names the stopped broker or the full disk.

  - interval: 1m
    input_series:
      - series: barnabas_condition{instance="a", condition="coordinator_not_loading", severity="degraded"}
        values: 1x30
      - series: barnabas_condition{instance="b", condition="setting_not_enforced", severity="warning"}
        values: 1x30
      - series: barnabas_condition{instance="a", condition="replication_impossible", severity="degraded"}
        values: 1x30
      - series: barnabas_broker_attached{instance="a"}
        values: 1x30
      - series: barnabas_condition{instance="b", condition="setting_ignored", severity="notice"}
        values: 1x30
      - series: barnabas_condition{instance="c", condition="coordinator_not_loading", severity="degraded"}
        values: 0x30
    alert_rule_test:
      - eval_time: 5m
        alertname: NodeDegraded
        exp_alerts:
          - exp_labels: { severity: critical, instance: a, condition: coordinator_not_loading }
            exp_annotations:
              runbook: docs/guide/runbooks.md#a-node-reports-a-condition
              summary: "a reports coordinator_not_loading"
              description: barnabas status names the cause and the fix.
      - eval_time: 20m
        alertname: NodeWarning
        exp_alerts:
          - exp_labels: { severity: warning, instance: b, condition: setting_not_enforced }
            exp_annotations:
              runbook: docs/guide/runbooks.md#a-node-reports-a-condition
              summary: "b reports setting_not_enforced"
              description: barnabas status names the cause and the fix.

  - name: schema requests fail for long, fail during one election, or are refused
    interval: 1m
    input_series:
      - series: barnabas_schema_requests_total{instance="bad",result="failed"}
        values: 0+2x30
      - series: barnabas_schema_requests_total{instance="good",result="failed"}
        values: 0x7 500x22
      - series: barnabas_schema_requests_total{instance="good",result="refused"}
        values: 0+100x30
    alert_rule_test:
      - { eval_time: 8m, alertname: SchemaRequestsFailing, exp_alerts: [] }
      - eval_time: 20m
        alertname: SchemaRequestsFailing
        exp_alerts:
          - exp_labels: { severity: warning, instance: bad, result: failed }
            exp_annotations:
              runbook: docs/guide/runbooks.md#a-node-reports-a-condition
              summary: "requests to the schema registry keep failing at bad"
              description: Clients cannot register or look up new schemas. Check the leader and the ISR of _schemas with barnabas status.

  - name: the table of clients stays full, or was full once
    interval: 1m
    input_series:
      - series: barnabas_clients_overflow_total{instance="bad"}
        values: 0+3x30
      - series: barnabas_clients_overflow_total{instance="good"}
        values: 0x7 500x22
    alert_rule_test:
      - { eval_time: 10m, alertname: ClientTableFull, exp_alerts: [] }
      - eval_time: 25m
        alertname: ClientTableFull
        exp_alerts:
          - exp_labels: { severity: warning, instance: bad }
            exp_annotations:
              runbook: docs/guide/runbooks.md#clients-are-throttled-or-refused
              summary: "bad has too many clients to count each one"
              description: An application may leak clients. barnabas client list shows their users and addresses.

  - name: client metrics are refused, evicted, or refused once after a subscription changed
    interval: 1m
    input_series:
      - series: barnabas_client_telemetry_pushes_total{instance="refuses",result="refused"}
        values: 0+2x30
      - series: barnabas_client_telemetry_evictions_total{instance="evicts"}
        values: 0+2x30
      - series: barnabas_client_telemetry_dropped_points{instance="wide",limit="series"}
        values: 800x30
      - series: barnabas_client_telemetry_dropped_points{instance="good",limit="memory"}
        values: 120x30
      - series: barnabas_client_telemetry_pushes_total{instance="good",result="refused"}
        values: 0x7 500x22
      - series: barnabas_client_telemetry_pushes_total{instance="good",result="accepted"}
        values: 0+500x30
    alert_rule_test:
      - { eval_time: 10m, alertname: ClientTelemetryLost, exp_alerts: [] }
      - eval_time: 25m
        alertname: ClientTelemetryLost
        exp_alerts:
          - exp_labels: { severity: warning, instance: evicts }
            exp_annotations:
              runbook: docs/guide/runbooks.md#clients-are-throttled-or-refused
              summary: "evicts keeps losing client metrics"
              description: barnabas client list shows the errors. Subscribe to fewer metrics or fewer clients.
          - exp_labels: { severity: warning, instance: refuses }
            exp_annotations:
              runbook: docs/guide/runbooks.md#clients-are-throttled-or-refused
              summary: "refuses keeps losing client metrics"
              description: barnabas client list shows the errors. Subscribe to fewer metrics or fewer clients.
          - exp_labels: { severity: warning, instance: wide }
            exp_annotations:
              runbook: docs/guide/runbooks.md#clients-are-throttled-or-refused
              summary: "wide keeps losing client metrics"
              description: barnabas client list shows the errors. Subscribe to fewer metrics or fewer clients.
