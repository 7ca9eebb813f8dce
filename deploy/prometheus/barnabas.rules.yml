# Alerts for a Barnabas cluster. All names are of the small set (/metrics). Each says what is wrong,
# what it means, and what to look at. A runbook's path is relative to the repository, or to
# /usr/share/doc/barnabas/ where the package is installed.
#
# The labels cluster, namespace and job tell clusters apart, and any of them may be absent. Every
# aggregation and match keeps them. Apache Kafka has the same kafka_* names, and its JMX exporter
# also has jmx_scrape_duration_seconds.
groups:
  - name: barnabas
    rules:
      - alert: UnderReplicated
        expr: >-
          sum by (cluster, namespace, job) (kafka_server_replicamanager_underreplicatedpartitions
          unless on (namespace, job, instance) jmx_scrape_duration_seconds) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#partitions-are-under-replicated
          summary: "{{ $value }} partitions have fewer replicas in sync than they should"
          description: >-
            One more failure may make them refuse writes. Usual cause: a broker is down or its disk
            is slow or offline. See barnabas status, and barnabas_fsync_seconds of the brokers.

      - alert: Offline
        expr: >-
          max by (cluster, namespace, job) (kafka_controller_kafkacontroller_offlinepartitionscount
          unless on (namespace, job, instance) jmx_scrape_duration_seconds) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          runbook: docs/guide/runbooks.md#a-partition-has-no-leader
          summary: "{{ $value }} partitions have no leader"
          description: >-
            They can neither be written nor read. Usual cause: all brokers that hold acknowledged
            records of them are down, or their disks are offline. See barnabas status and topic describe.

      - alert: ElectionWaiting
        expr: max by (cluster, namespace, job) (barnabas_cluster_waiting_elections) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          runbook: docs/guide/runbooks.md#partitions-wait-after-a-crash-of-all-brokers
          summary: "{{ $value }} partitions wait for a second replica before electing a leader"
          description: >-
            Their replicas restarted uncleanly, and no timer ends the wait. barnabas status names the
            brokers to start. barnabas topic elect --unclean forces the election and may lose records.

      - alert: UnderMinIsr
        expr: >-
          sum by (cluster, namespace, job) (kafka_server_replicamanager_underminisrpartitioncount
          unless on (namespace, job, instance) jmx_scrape_duration_seconds) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          runbook: docs/guide/runbooks.md#writes-fail
          summary: "{{ $value }} partitions refuse writes with acks=all"
          description: >-
            Fewer replicas are in sync than min.insync.replicas. Bring the missing brokers back.

      - alert: NoController
        # The three parts:
        # 1. Controllers respond. The sum omits Apache Kafka, a joining controller without a cluster id,
        #    and each cluster that barnabas_info shows to be well, however its nodes are split into jobs.
        # 2. No controller of a cluster responds, but its brokers or its scrape targets remain. A target
        #    that has never responded is known only by its role and its job. A controller in another job
        #    counts if it has the same label cluster, or the cluster id that the target last had.
        # 3. Prometheus has no controller at all.
        expr: >-
          sum by (cluster, namespace, job) (
            kafka_controller_kafkacontroller_activecontrollercount unless on (namespace, job, instance) (
              jmx_scrape_duration_seconds
              or barnabas_info{cluster=""} and on (namespace, job) kafka_controller_kafkacontroller_activecontrollercount == 1
              or barnabas_info and on (cluster, namespace) count by (cluster, namespace) (
                barnabas_info and on (namespace, job, instance) kafka_controller_kafkacontroller_activecontrollercount == 1
              ) == 1
            )
          ) != 1
          or (
            max by (cluster, namespace, job) (barnabas_broker_attached) == 0
            or 0 * max by (cluster, namespace, job) (
              (up{role="controller",job=~".*barnabas.*"} == 0
                or up and on (namespace, job, instance) max_over_time(barnabas_controller_sessions[7d]))
              unless on (namespace, job, instance) (
                last_over_time(barnabas_info{cluster!=""}[7d]) and on (cluster, namespace) (
                  barnabas_info and on (namespace, job, instance) barnabas_controller_sessions)
              )
            )
          ) unless on (cluster, namespace, job) barnabas_controller_sessions
          unless on (cluster, namespace) barnabas_controller_sessions{cluster!=""}
          or on () 0 * absent(kafka_controller_kafkacontroller_activecontrollercount
            unless on (namespace, job, instance) jmx_scrape_duration_seconds)
        for: 1m
        labels: { severity: critical }
        annotations:
          runbook: docs/guide/runbooks.md#no-controller-is-active
          summary: "{{ $value }} controllers are active, it should be one"
          description: >-
            Without an active controller no leader is elected and nothing can be changed; what is
            led goes on. A majority of the controllers must run and reach each other: see barnabas
            quorum status.

      - alert: QuorumDegraded
        expr: >-
          max by (cluster, namespace, job) (barnabas_quorum_voters_lost) > 0
          or max by (cluster, namespace, job) (barnabas_quorum_trouble) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#a-controller-is-lost
          summary: "a controller does not follow the quorum"
          description: >-
            One more failure may leave the cluster without a controller. See barnabas quorum status
            and the log of the controller that is lost.

      - alert: ControllerHandedOver
        expr: increase(barnabas_controller_handovers_total[15m]) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#a-controller-cannot-reach-brokers
          summary: "{{ $labels.instance }} could not reach some brokers, and handed over"
          description: barnabas events names the brokers. Check the network between them.

      - alert: DiskFull
        # A tenth more must be free before produce resumes.
        expr: barnabas_disk_free_bytes < 1.1 * barnabas_disk_free_min_bytes
        for: 1m
        labels: { severity: critical }
        annotations:
          runbook: docs/guide/runbooks.md#a-disk-is-full
          summary: "{{ $labels.instance }} refuses records, or is about to: its disk is full"
          description: >-
            Reading goes on. Lower retention, or trim or delete topics: produce resumes automatically
            once a tenth more than log.dirs.free.min.bytes is free. Of several log directories, only
            the full one refuses records: see barnabas_log_dir_free_bytes.

      - alert: DiskSlow
        expr: barnabas_disk_slow_sync_seconds > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#a-disk-is-slow
          summary: "a sync on {{ $labels.instance }} takes up to {{ $value }} s"
          description: >-
            acks=all waits for this disk unless it is demoted. Check the device with iostat -x, and
            the IOPS limit of the volume.

      - alert: BrokerDemoted
        # A relapsing broker is healthy in between.
        expr: max by (cluster, namespace, job, broker) (max_over_time(barnabas_broker_demoted[2m])) > 0
        for: 3m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#a-broker-is-demoted-or-sick
          summary: "broker {{ $labels.broker }} or one of its log directories is demoted"
          description: >-
            Writes go on with one replica less. barnabas status shows the cause and the evidence.

      - alert: BrokerSick
        expr: max by (cluster, namespace, job, broker) (barnabas_broker_sick - barnabas_broker_demoted) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          runbook: docs/guide/runbooks.md#a-broker-is-demoted-or-sick
          summary: "broker {{ $labels.broker }} is sick, and the controller has not demoted it"
          description: >-
            acks=all may be slow or stopped. barnabas status shows the cause, and barnabas node drain
            demotes the broker.

      - alert: RecordsDamaged
        expr: barnabas_damaged_ranges > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          runbook: docs/guide/runbooks.md#records-or-files-are-damaged
          summary: "{{ $labels.instance }} has {{ $value }} damaged offset ranges that are not repaired"
          description: >-
            barnabas status and barnabas_damaged_offsets name the partitions and offsets. Start any
            stopped replica, restore the segment, or give the records up with discard.damaged.offsets.

      - alert: FilesDamaged
        expr: >-
          increase(barnabas_damaged_files_total[1d]) > 0
          or (barnabas_damaged_files_total > 0
          and on (cluster, namespace, job, instance) time() - process_start_time_seconds < 86400)
        for: 1m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#records-or-files-are-damaged
          summary: "{{ $labels.instance }} has found damaged files within a day"
          description: >-
            The broker has replaced them, and its log names them. After a power cut, a damaged journal
            can cost records that have no other replica. Check the device with dmesg and smartctl.

      - alert: DiskFillingIn4h
        # barnabas_disk_free_bytes is the fullest log directory's, which need not be the one that fills.
        expr: >-
          (predict_linear(barnabas_log_dir_free_bytes[1h], 4 * 3600) < 0
          and barnabas_log_dir_free_bytes / barnabas_log_dir_total_bytes < 0.5)
          or (predict_linear(barnabas_disk_free_bytes[1h], 4 * 3600) < 0
          and barnabas_disk_free_bytes / barnabas_disk_total_bytes < 0.5
          unless ignoring (path) barnabas_log_dir_free_bytes)
        for: 15m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#a-disk-is-full
          summary: "the disk {{ with $labels.path }}{{ . }} {{ end }}of {{ $labels.instance }} is full in less than four hours"
          description: >-
            At log.dirs.free.min.bytes produce is refused. Lower retention, add a disk, or see which
            topic grows: kafka_log_log_size at /metrics/full.

      - alert: LagGrowing
        expr: >-
          sum by (cluster, namespace, job, group) (barnabas_group_lag_records) > 1000
          and sum by (cluster, namespace, job, group) (deriv(barnabas_group_lag_records[10m])) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#consumer-lag-grows
          summary: "group {{ $labels.group }} falls behind: {{ $value }} records"
          description: >-
            It consumes more slowly than is produced, or not at all. barnabas group describe shows
            its members; barnabas_group_lag_seconds how old what it reads is.

      - alert: GroupDoesNotCommit
        expr: >-
          sum by (cluster, namespace, job, group) (barnabas_group_uncommitted_records) > 1000
          and sum by (cluster, namespace, job, group) (deriv(barnabas_group_uncommitted_records[10m])) > 0
          and on (cluster, namespace, job, group) barnabas_group_state{state="Stable"}
          and on (cluster, namespace, job, group) barnabas_group_lag_records
        for: 15m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#consumer-lag-grows
          summary: "group {{ $labels.group }} commits nothing in partitions with {{ $value }} records"
          description: >-
            Its lag omits them. A member may be stuck before its first commit there. barnabas group
            describe names the partitions and their members.

      - alert: GroupRebalanceStuck
        expr: max by (cluster, namespace, job, group) (barnabas_group_state{state!~"Stable|Empty|Dead"}) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#a-group-keeps-rebalancing
          summary: "group {{ $labels.group }} has been rebalancing for 10 minutes"
          description: >-
            Some of its partitions may have no consumer. barnabas doctor names a member that holds it up,
            and barnabas group describe shows the reason of the last rebalance.

      - alert: GroupMembersTooSlow
        expr: increase(barnabas_group_rebalances_total{reason="revocation_timed_out"}[15m]) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#a-group-keeps-rebalancing
          summary: "{{ $labels.instance }} removed a consumer that kept its revoked partitions"
          description: >-
            The consumer did not respond within its max.poll.interval.ms. The broker's log names the group
            and the member. Lower its max.poll.records, or raise the interval.

      - alert: LastStableOffsetBlocked
        expr: barnabas_log_last_stable_lag_max > 0 and barnabas_log_open_transaction_max_seconds > 120
        for: 1m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#a-transaction-blocks-consumers
          summary: "a transaction on {{ $labels.instance }} holds {{ $value }} offsets back from read_committed consumers"
          description: >-
            barnabas doctor names the transaction, and kafka_cluster_partition_laststableoffsetlag at
            /metrics/full the partition. Restart its producer, or run barnabas txn abort.

      - alert: TransactionHanging
        expr: barnabas_log_open_transaction_max_seconds > 900
        for: 5m
        labels: { severity: critical }
        annotations:
          runbook: docs/guide/runbooks.md#a-transaction-blocks-consumers
          summary: "a transaction in a partition of {{ $labels.instance }} has been open for more than 15 minutes"
          description: >-
            That exceeds the default transaction.max.timeout.ms, so a timeout may never end it. Run
            barnabas txn find-hanging --all.

      - alert: TransactionMarkersStuck
        expr: barnabas_txn_oldest_prepared_seconds > 60
        for: 2m
        labels: { severity: critical }
        annotations:
          runbook: docs/guide/runbooks.md#a-transaction-blocks-consumers
          summary: "{{ $labels.instance }} cannot write the markers of a decided transaction"
          description: >-
            One of its partitions has no leader or too few in-sync replicas. Its producer and
            read_committed consumers wait. barnabas txn list and txn describe name the partitions.

      - alert: TransactionLimitReached
        expr: rate(barnabas_txn_over_limit_total[5m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#clients-are-throttled-or-refused
          summary: "{{ $labels.instance }} keeps refusing transactional ids or partitions"
          description: >-
            Producers get POLICY_VIOLATION. Make them reuse their ids, or raise
            transaction.state.max.ids.per.partition or transaction.max.partitions.

      - alert: ShareDeadLettersBlocked
        expr: sum by (cluster, namespace, job, group) (barnabas_share_blocked_partitions) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          runbook: docs/guide/runbooks.md#a-share-group-stops-delivering
          summary: "share group {{ $labels.group }} cannot write to its dead letter topic"
          description: >-
            Its failed records are kept, and new deliveries stop at
            share.partition.max.waiting.records. barnabas doctor names the cause.

      - alert: ShareHeldByKey
        expr: sum by (cluster, namespace, job, group) (barnabas_share_held_partitions) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#a-share-group-stops-delivering
          summary: "one key holds back a partition of share group {{ $labels.group }}"
          description: >-
            The key's records fill the look-ahead, so later records of other keys wait too.
            barnabas share describe names the key.

      - alert: ShareStateUnavailable
        expr: rate(barnabas_share_state_write_failures_total[2m]) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          runbook: docs/guide/runbooks.md#a-share-group-stops-delivering
          summary: "{{ $labels.instance }} cannot store the acknowledgements of share consumers"
          description: >-
            A partition of __share_group_state has no leader or too few in-sync replicas, so
            delivery has stopped. barnabas doctor names the partition.

      - alert: ShareLimitReached
        expr: rate(barnabas_share_over_limit_total[5m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#clients-are-throttled-or-refused
          summary: "{{ $labels.instance }} keeps refusing share consumers"
          description: >-
            Raise group.share.max.share.sessions or share.fetch.max.share.partitions.

      - alert: ClientsLimited
        expr: sum by (cluster, namespace, job, instance, limit) (rate(barnabas_connections_limited_total[5m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#clients-are-throttled-or-refused
          summary: "{{ $labels.instance }} keeps closing connections at {{ $labels.limit }}"
          description: >-
            The broker's log names the addresses. Fix those clients, or raise the setting.

      - alert: ClientsRefused
        # The other limits have alerts of their own.
        expr: >
          rate(barnabas_limit_refusals_total{limit!~"connections|connections_per_ip|pending_logins|request_memory|share_sessions|share_partitions|transactional_ids"}[5m]) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#clients-are-throttled-or-refused
          summary: "{{ $labels.instance }} keeps refusing clients at the limit {{ $labels.limit }}"
          description: barnabas status names the last refused client and the fix.

      - alert: ClientTableFull
        expr: rate(barnabas_clients_overflow_total[5m]) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#clients-are-throttled-or-refused
          summary: "{{ $labels.instance }} has too many clients to count each one"
          description: An application may leak clients. barnabas client list shows their users and addresses.

      - alert: ClientTelemetryLost
        expr: >-
          sum without (result) (rate(barnabas_client_telemetry_pushes_total{result="refused"}[5m])) > 0
          or rate(barnabas_client_telemetry_evictions_total[5m]) > 0
          or sum without (limit) (barnabas_client_telemetry_dropped_points{limit="series"}) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#clients-are-throttled-or-refused
          summary: "{{ $labels.instance }} keeps losing client metrics"
          description: barnabas client list shows the errors. Subscribe to fewer metrics or fewer clients.

      - alert: ClientsThrottled
        expr: sum by (cluster, namespace, job, instance, quota) (rate(barnabas_quota_throttle_seconds_total[5m])) > 0.1
        for: 15m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#clients-are-throttled-or-refused
          summary: "{{ $labels.instance }} keeps throttling clients at {{ $labels.quota }}"
          description: >-
            The broker's log names the clients. barnabas quota list shows the limits.

      - alert: UpgradeNotFinalized
        expr: barnabas_metadata_version_supported > (barnabas_metadata_version > 0)
        for: 7d
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#a-backup-or-an-upgrade-is-overdue
          summary: "{{ $labels.instance }} runs a release whose upgrade is not finalized"
          description: >-
            The new release's features stay off until barnabas upgrade finalize. See barnabas
            upgrade status.

      - alert: RecoveryPending
        expr: max by (cluster, namespace, job) (barnabas_recovery_pending) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          runbook: docs/guide/runbooks.md#no-controller-is-active
          summary: "a disaster recovery is not finished, and brokers accept no clients"
          description: Start every broker, then run barnabas quorum resume.

      - alert: KeptReplicas
        expr: barnabas_kept_replicas > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#a-broker-has-kept-records
          summary: "{{ $labels.instance }} keeps {{ $value }} logs from before a recovery or an election"
          description: Read its *-kept directories with barnabas log dump, then delete them.

      - alert: TierUploadsBehind
        expr: min_over_time(barnabas_tier_backlog_bytes[30m]) > 0 and delta(barnabas_tier_backlog_bytes[30m]) > 1e9
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#uploads-or-a-mirror-fall-behind
          summary: "{{ $labels.instance }} uploads tiered segments more slowly than they are written"
          description: Run barnabas tier status. Look for an open transaction, or raise remote.log.manager.copier.thread.pool.size.

      - alert: MirrorLagging
        expr: >-
          max by (cluster, namespace, job, mirror) (barnabas_mirror_lag_seconds) > 300
          unless max by (cluster, namespace, job, mirror) (barnabas_mirror_paused) == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#uploads-or-a-mirror-fall-behind
          summary: "mirror {{ $labels.mirror }} is more than five minutes behind its source"
          description: Run barnabas mirror status. Check the link to the source and the throttle; a failover now would lose these records.

      - alert: MirrorLateWrites
        expr: sum by (cluster, namespace, job, mirror) (barnabas_mirror_late_records) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#the-source-took-writes-after-a-promotion
          summary: "the source of mirror {{ $labels.mirror }} has records that were not copied before the promotion"
          description: Run barnabas mirror status. Move the client that still writes to the source, and save what it wrote.

      - alert: MetadataBackupOld
        # A controller that restarts reports 0, so this looks back. The last line ends it for a removed cluster.
        expr: >-
          time() - max by (cluster, namespace, job)
          (max_over_time(barnabas_quorum_last_backup_timestamp_seconds[14d]) > 0) > 2 * 86400
          and max by (cluster, namespace, job) (last_over_time(barnabas_quorum_last_backup_timestamp_seconds[1h]))
        for: 1h
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#a-backup-or-an-upgrade-is-overdue
          summary: "the last metadata backup is more than two days old"
          description: Check the job that runs barnabas quorum backup.

      - alert: CertificateExpiring
        expr: (barnabas_tls_certificate_expiry_timestamp_seconds > 0) - time() < 30 * 86400
        for: 10m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#a-certificate-needs-attention
          summary: "{{ $labels.instance }}: a certificate of {{ $labels.listener }} expires within 30 days"
          description: >-
            Renew it (barnabas tls init DIR --renew) and replace the file; the node reloads it. For a
            CA, see the security guide.

      - alert: CertificateReloadFailing
        expr: barnabas_tls_reload_failing > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#a-certificate-needs-attention
          summary: "{{ $labels.instance }} cannot load the new certificates of {{ $labels.listener }}"
          description: >-
            The node still uses the old certificates, and may not start again. Its log names the file.

      - alert: ReplicationDenied
        expr: rate(barnabas_cluster_action_denials_total[2m]) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          runbook: docs/guide/runbooks.md#logins-or-requests-are-denied
          summary: "{{ $labels.instance }} keeps denying requests that need ClusterAction"
          description: Its audit log names the principal. If that is a broker, run barnabas doctor.

      - alert: AuthorizerMissing
        # The second part compares the nodes of a cluster that are in different jobs.
        expr: >-
          barnabas_authorizer_enabled == 0 and on (cluster, namespace, job) barnabas_authorizer_enabled == 1
          or barnabas_authorizer_enabled == 0 and on (namespace, job, instance) (
            barnabas_info{cluster!=""} and on (cluster, namespace) (
              barnabas_info and on (namespace, job, instance) barnabas_authorizer_enabled == 1))
        for: 1h
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#logins-or-requests-are-denied
          summary: "{{ $labels.instance }} allows every request, while other nodes enforce ACLs"
          description: Set authorizer.class.name and super.users on it, and restart it.

      - alert: AuditLogFailing
        expr: increase(barnabas_audit_write_errors_total[15m]) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#logins-or-requests-are-denied
          summary: "{{ $labels.instance }} cannot write its audit log, and loses events"
          description: Its log names the file and the error.

      - alert: NodeDegraded
        # A single broker replicates nothing.
        expr: >
          barnabas_condition{severity="degraded"} == 1
          unless (barnabas_condition{condition="replication_impossible"}
          and on (cluster, namespace, job) count by (cluster, namespace, job) (barnabas_broker_attached) == 1)
        for: 2m
        labels: { severity: critical }
        annotations:
          runbook: docs/guide/runbooks.md#a-node-reports-a-condition
          summary: "{{ $labels.instance }} reports {{ $labels.condition }}"
          description: barnabas status names the cause and the fix.

      - alert: NodeWarning
        expr: barnabas_condition{severity="warning"} == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#a-node-reports-a-condition
          summary: "{{ $labels.instance }} reports {{ $labels.condition }}"
          description: barnabas status names the cause and the fix.

      - alert: LoginsFailing
        expr: sum without (mechanism) (rate(barnabas_login_failures_total[5m])) > 0.1
        for: 15m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#logins-or-requests-are-denied
          summary: "logins keep failing at {{ $labels.instance }}"
          description: A client has a wrong password or protocol, or is guessing. The audit log names the user and the address.

      - alert: JwksUnavailable
        expr: barnabas_jwks_refresh_failing > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#logins-or-requests-are-denied
          summary: "{{ $labels.instance }} cannot read its JWKS"
          description: Tokens signed with a new key cannot log in. The log of the node says why the read fails.

      - alert: MovesBlocked
        expr: >-
          max by (cluster, namespace, job) (barnabas_moves_blocked)
          + max by (cluster, namespace, job) (barnabas_decommission_blocked_brokers) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#moves-do-not-finish
          summary: "a partition move or a decommission cannot proceed"
          description: barnabas partition moves names the stopped broker or the full disk.

      - alert: MovesStalled
        expr: >-
          max by (cluster, namespace, job) (barnabas_moves_remaining_bytes)
          >= (max by (cluster, namespace, job) (barnabas_moves_remaining_bytes offset 15m) > 0)
          and max by (cluster, namespace, job) (barnabas_moves_blocked) == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#moves-do-not-finish
          summary: "partition moves make no progress"
          description: The throttle must exceed the rate of the producers. Raise it with --throttle.

      - alert: SchemaRequestsFailing
        expr: rate(barnabas_schema_requests_total{result="failed"}[5m]) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          runbook: docs/guide/runbooks.md#a-node-reports-a-condition
          summary: "requests to the schema registry keep failing at {{ $labels.instance }}"
          description: Clients cannot register or look up new schemas. Check the leader and the ISR of _schemas with barnabas status.
