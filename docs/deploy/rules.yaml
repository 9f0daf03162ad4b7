# Prometheus rules for all DCANN servers; see docs/guides/monitoring.md.
#
# Give each registry, and each other kind of server, a job of its own whose name begins with "dcann".
# The severity "page" means that somebody must look now; "ticket" can wait until the morning.
groups:
  # Every server.
  - name: dcann-all
    rules:
      - alert: DcannDown
        expr: up{job=~"dcann.*"} == 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} does not answer /metrics."
          runbook: runbook.md#a-server-is-down-or-not-ready
      - alert: DcannNotReady
        expr: dcann_node_ready == 0 or dcann_ready == 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} is not ready for requests. Its /readyz says why."
          runbook: runbook.md#a-server-is-down-or-not-ready
      - alert: DcannWarning
        expr: dcann_warning == 1
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot do all its work. Its /readyz says why."
          runbook: runbook.md#a-server-is-down-or-not-ready
      - alert: DcannDiskFillsUp
        expr: dcann_disk_free_bytes < 2 ^ 30 # four times the default of min-free
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B of disk left."
          runbook: runbook.md#a-full-disk
      - alert: DcannCertificateExpires
        # A server warns for the last 14 days, or the last quarter of a shorter life.
        expr: dcann_certificate_warning == 1
        labels: {severity: page}
        annotations:
          summary: "The {{ $labels.certificate }} certificate of {{ $labels.instance }} or its chain expires soon, or is not valid."
          runbook: runbook.md#a-certificate-expires
      - alert: DcannZoneExpires
        expr: dcann_zone_validity_left < 0.5
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "The {{ $labels.role }} of the root zone at {{ $labels.instance }} has less than half of its validity left."
          runbook: runbook.md#the-root-zone-expires
      - alert: DcannRequestsFail
        expr: >-
          sum by (job, instance) (rate(dcann_http_requests_total{status="500"}[5m])) > 0
          or sum by (job, instance) (rate(dcann_attestor_requests_total{code=~"500|502"}[5m])) > 0
          or sum by (job, instance) (rate(dcann_coalition_requests_total{code=~"500|502"}[5m])) > 0
          or sum by (job, instance) (rate(dcann_connector_requests_total{code="500"}[5m])) > 0
          or sum by (job, instance) (rate(dcann_connector_api_requests_total{code="500"}[5m])) > 0
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} keeps failing to answer requests."
          runbook: runbook.md#requests-fail
      - alert: DcannLookupsSlow
        # A resolver waits for distant countries, and a proof may wait for the next checkpoint. So those get the longer limit.
        expr: >-
          sum by (job, instance) (rate(dcann_http_request_seconds_bucket{route=~"/v1/records/:did|/v1/records/:did/bundle",le="2.5"}[5m]))
          / sum by (job, instance) (rate(dcann_http_request_seconds_count{route=~"/v1/records/:did|/v1/records/:did/bundle"}[5m])) < 0.75
          or (
            sum by (job, instance) (rate(dcann_http_request_seconds_bucket{route="/v1/records/:did",le="0.5"}[5m]))
            / sum by (job, instance) (rate(dcann_http_request_seconds_count{route="/v1/records/:did"}[5m])) < 0.75
            and on (job, instance) dcann_node_ready
          )
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "More than a quarter of the lookups at {{ $labels.instance }} are slow."
          runbook: runbook.md#lookups-are-slow
      - alert: DcannClientsThrottled
        # A bulk job that obeys Retry-After is refused about once a second, which is a small share of its requests.
        expr: >-
          sum by (job, instance) (rate(dcann_http_limited_total{limit="creations"}[10m])) > 0
          or sum by (job, instance) (rate(dcann_http_limited_total{limit=~"requests|misses"}[10m]))
          / sum by (job, instance) (rate(dcann_http_requests_total[10m])) > 0.1
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} keeps rate-limiting clients. A load balancer may be missing from trusted-proxies."
          runbook: runbook.md#clients-are-throttled
      - alert: DcannConnectionsRefused
        expr: rate(dcann_http_connections_closed_total{which="new"}[5m]) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has no room for new connections."
          runbook: runbook.md#too-many-connections
      - alert: DcannDescriptorsRunOut
        expr: process_open_fds{job=~"dcann.*"} / process_max_fds > 0.9
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has used 90% of its file descriptors."
          runbook: runbook.md#too-many-connections
      - alert: DcannRestarts
        expr: changes(process_start_time_seconds{job=~"dcann.*"}[30m]) > 3
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} keeps restarting."
          runbook: runbook.md#a-server-is-down-or-not-ready

  # Nodes, gates and connectors. The servers of one job have the same data, so a backup of any one is enough.
  - name: dcann-backups
    rules:
      - alert: DcannBackupOld
        # A time in the future comes from a wrong clock. Neither alert counts it as a backup.
        expr: time() - max by (job) (dcann_backup_last_success_timestamp_seconds > 0 <= time() + 300) > 30 * 3600
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The last good backup of {{ $labels.job }} is {{ $value | humanizeDuration }} old."
          runbook: runbook.md#backups-have-stopped
      - alert: DcannNoBackup
        # The offset gives a new server its first night.
        expr: >-
          max by (job) (dcann_backup_last_success_timestamp_seconds offset 30h)
          unless max by (job) (max_over_time(dcann_backup_last_success_timestamp_seconds[30h]) > 0 <= time() + 300)
          unless max by (job) (dcann_backup_last_success_timestamp_seconds > 0 <= time() + 300)
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "No server of {{ $labels.job }} has had a good backup."
          runbook: runbook.md#backups-have-stopped
      - alert: DcannChangesNotBackedUp
        # The offset gives a new registry an hour. With abs, a time in the future silences nothing.
        expr: >-
          min by (job) (abs(time() - dcann_backup_changes_last_success_timestamp_seconds)) > 300
          and max by (job) (dcann_backup_changes_last_success_timestamp_seconds offset 1h)
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "No node of {{ $labels.job }} has backed up its changes for ten minutes. A restore would lose them."
          runbook: runbook.md#backups-have-stopped
      - alert: DcannJournalNotBackedUp
        # Each gate has its own journal, so another gate's copy does not count.
        expr: >-
          abs(time() - dcann_backup_journal_last_success_timestamp_seconds) > 300
          and dcann_backup_journal_last_success_timestamp_seconds offset 1h
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The gate {{ $labels.instance }} has not backed up its revocation journal for ten minutes. A restore could lose revocations."
          runbook: runbook.md#backups-have-stopped
      - alert: DcannRehearsalFails
        # The test restore runs each week. With abs, a time in the future silences nothing.
        expr: dcann_rehearsal_success == 0 or abs(time() - dcann_rehearsal_timestamp_seconds) > 8 * 86400
        labels: {severity: ticket}
        annotations:
          summary: "The test restore of the {{ $labels.server }} has failed, or has not run for eight days."
          runbook: runbook.md#backups-have-stopped
      - alert: DcannRehearsalKeyUnchecked
        expr: dcann_rehearsal_key_checked == 0
        labels: {severity: ticket}
        annotations:
          summary: "The test restore of the registry has no trusted key, so it cannot detect a forged backup."
          runbook: runbook.md#backups-have-stopped

  # Nodes: the cluster. Only the leader has the metrics of members.
  - name: dcann-cluster
    rules:
      - alert: DcannNoLeader
        expr: dcann_raft_leader_known == 0
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} knows no leader, so nothing can be written there."
          runbook: runbook.md#a-node-hears-from-no-leader
      - alert: DcannSplitBrain
        expr: dcann_split_brain == 1
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} sees a split: nodes from before a recovery run again, and may act as a second registry."
          runbook: runbook.md#the-registry-is-split
      - alert: DcannClusterVersionOutdated
        # A day leaves time to downgrade. The maximum spans a change of leader.
        expr: max by (job) (max_over_time(dcann_state_level_outdated[10m])) == 1
        for: 1d
        labels: {severity: ticket}
        annotations:
          summary: "All nodes support a higher cluster version, so some checks and features are off."
          runbook: runbook.md#the-cluster-version-is-outdated
      - alert: DcannStale
        expr: dcann_staleness_seconds > 5
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} is behind, and refuses bounded reads."
          runbook: runbook.md#a-node-hears-from-no-leader
      - alert: DcannForwardsFail
        expr: rate(dcann_forward_errors_total[2m]) / rate(dcann_forwards_total[2m]) > 0.01
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "Writes at {{ $labels.instance }} fail on their way to the leader."
          runbook: runbook.md#a-node-hears-from-no-leader
      - alert: DcannMemberUnhealthy
        # In a split, the old leader would blame the recovered node.
        expr: min by (job, member) (dcann_member_healthy unless ignoring (member) dcann_left_behind == 1) == 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.member }} is down, cut off, behind or unhealthy."
          runbook: runbook.md#losing-a-minority
      - alert: DcannVoterLost
        expr: dcann_raft_voters < max_over_time(dcann_raft_voters[1h])
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} counts fewer voters than before."
          runbook: runbook.md#taking-a-node-out
      - alert: DcannStateDiffers
        expr: dcann_member_state_differs == 1
        labels: {severity: page}
        annotations:
          summary: "The state of {{ $labels.member }} differs from that of the majority."
          runbook: runbook.md#data-that-are-damaged-or-differ
      - alert: DcannBadSignature
        expr: |
          increase(dcann_raft_bad_signatures_total[1h]) > 0
          or (dcann_raft_bad_signatures_total > 0 unless dcann_raft_bad_signatures_total offset 1h)
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} found a bad signature in a write that a leader had proposed."
          runbook: runbook.md#a-bad-signature
      - alert: DcannLeaderChanges
        expr: increase(dcann_raft_leader_changes_total[1h]) > 3 or increase(dcann_pauses_total[1h]) > 3
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} sees frequent leader changes or stalls."
          runbook: runbook.md#a-slow-node
      - alert: DcannStatesCopied
        expr: increase(dcann_raft_states_sent_total[1h]) > 3 or increase(dcann_raft_states_installed_total[1h]) > 3
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} keeps sending or receiving snapshots of the whole state."
          runbook: runbook.md#a-slow-node
      - alert: DcannNodePortCrowded
        expr: rate(dcann_node_strangers_closed_total[5m]) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The node port of {{ $labels.instance }} has too many unauthenticated connections."
          runbook: runbook.md#too-many-connections
      - alert: DcannLogLinesDropped
        expr: increase(dcann_log_lines_dropped_total[10m]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has dropped lines of its server log."
          runbook: runbook.md#log-lines-are-dropped

  # Nodes: disks and clocks.
  - name: dcann-machine
    rules:
      - alert: DcannDiskFull
        expr: dcann_disk_low == 1
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} refuses writes, because its disk is full."
          runbook: runbook.md#a-full-disk
      # In one hour: over 10,000 entries and five times the hourly mean of the day before, or over 500 organisations.
      - alert: DcannUnusualGrowth
        expr: |
          (
            max by (job) (dcann_journal_entries) - max by (job) (dcann_journal_entries offset 1h) > 10000
            unless
            max by (job) (dcann_journal_entries) - max by (job) (dcann_journal_entries offset 1h)
              <= 5 * (max by (job) (dcann_journal_entries offset 1h) - max by (job) (dcann_journal_entries offset 25h)) / 24
          )
          or
          max by (job) (sum without (status) (dcann_organisations))
            - max by (job) (sum without (status) (dcann_organisations offset 1h)) > 500
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The registry {{ $labels.job }} has grown unusually fast in the last hour."
          runbook: runbook.md#the-registry-grows-unusually-fast
      - alert: DcannErasureLate
        expr: dcann_erasure_oldest_pending_seconds > 0.9 * dcann_erasure_deadline_seconds
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} still has data in its files that was erased {{ $value | humanizeDuration }} ago."
          runbook: runbook.md#erasure-is-late
      - alert: DcannDiskHangs
        expr: dcann_raft_log_stalled_seconds > 3
        labels: {severity: page}
        annotations:
          summary: "A write to the disk of {{ $labels.instance }} hangs."
          runbook: runbook.md#a-slow-node
      - alert: DcannDiskSlow
        expr: histogram_quantile(0.99, rate(dcann_raft_log_write_seconds_bucket[5m])) >= 0.5
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "The disk of {{ $labels.instance }} syncs slowly, and every write waits for it."
          runbook: runbook.md#a-slow-node
      - alert: DcannApplyLags
        expr: dcann_raft_apply_lag_entries > 10000
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} applies more slowly than the registry writes."
          runbook: runbook.md#a-slow-node
      - alert: DcannFlushFails
        expr: dcann_raft_durable_lag_entries > 0 and changes(dcann_raft_durable_index[5m]) == 0
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} does not flush its state."
          runbook: runbook.md#a-slow-node
      - alert: DcannRaftLogGrows
        expr: dcann_raft_log_bytes > 600e6 # the default of log-bytes is 268e6
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "The Raft log of {{ $labels.instance }} is not being compacted."
          runbook: runbook.md#a-slow-node
      - alert: DcannClockDoubted
        expr: dcann_clock_doubted == 1
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} writes nothing, because its clock may be wrong."
          runbook: runbook.md#a-wrong-clock
      - alert: DcannClockOff
        expr: abs(dcann_clock_offset_seconds) > 2
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "The clock of the leader {{ $labels.instance }} is off."
          runbook: runbook.md#a-wrong-clock
      - alert: DcannMemberClockOff
        expr: abs(dcann_member_clock_offset_seconds) > 2
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "The clock of {{ $labels.member }} differs from that of the leader."
          runbook: runbook.md#a-wrong-clock
      - alert: DcannRegistryTimeAhead
        expr: dcann_registry_time_ahead_seconds > 0
        labels: {severity: page}
        annotations:
          summary: "Registry time is ahead of the clock of {{ $labels.instance }}."
          runbook: runbook.md#registry-time-that-is-ahead

  # Nodes: the published log.
  - name: dcann-log
    rules:
      - alert: DcannLogNotPublished
        expr: dcann_log_published_age_seconds > 120
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has no new checkpoint. At 5 minutes, clients refuse all proofs."
          runbook: runbook.md#the-log-is-not-published
      - alert: DcannLogNotSealed
        expr: dcann_journal_entries > dcann_log_entries and changes(dcann_log_entries[2m]) == 0
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "The log of {{ $labels.instance }} is not adding new entries to its Merkle tree."
          runbook: runbook.md#the-log-is-not-published
      - alert: DcannWitnessObjects
        expr: dcann_witness_objections > 0
        labels: {severity: page}
        annotations:
          summary: "A witness keeps {{ $labels.instance }} from signing the log."
          runbook: runbook.md#a-witness-objects
      - alert: DcannLogUnwitnessed
        expr: increase(dcann_log_unwitnessed_total[5m]) > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} publishes without a quorum of witnesses, so clients refuse its proofs."
          runbook: runbook.md#witnesses-do-not-cosign
      - alert: DcannWitnessSilent
        expr: max by (job, witness) (dcann_witness_cosigned) == 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The witness {{ $labels.witness }} does not cosign."
          runbook: runbook.md#witnesses-do-not-cosign
      - alert: DcannNoWitnesses
        expr: dcann_witnesses == 0 and dcann_raft_leader == 1
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "No witness or auditor is configured for the log of {{ $labels.instance }}."
          runbook: runbook.md#witnesses
      - alert: DcannUnresolvable
        expr: dcann_node_resolvable == 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} finds that foreign resolvers refuse this country."
          runbook: runbook.md#resolvers-refuse-the-country

  # Nodes: what an accreditation key has signed. Both alerts last for an hour. The maximum ignores a node that is catching up.
  - name: dcann-decisions
    rules:
      - alert: DcannPolicyChanged
        expr: changes((max by (job) (dcann_policy_version))[1h:1m]) > 0
        labels: {severity: page}
        annotations:
          summary: "The policy of {{ $labels.job }} has changed. If you did not change it, an accreditation key may be stolen."
          runbook: runbook.md#the-policy-has-changed
      - alert: DcannOrganisationRevoked
        # Only a rise counts: a revoked organisation that closes its record lowers the number.
        expr: >-
          max by (job) (dcann_organisations{status="revoked"})
          > min_over_time((max by (job) (dcann_organisations{status="revoked"}))[1h:1m])
        labels: {severity: page}
        annotations:
          summary: "An organisation in {{ $labels.job }} was revoked. If you did not revoke it, an accreditation key is stolen."
          runbook: runbook.md#an-organisation-was-revoked

  # Resolvers, and the servers that prove records themselves: the wallet's host, gates, attestors and coalitions.
  - name: dcann-resolving
    rules:
      - alert: DcannEvidence
        expr: dcann_resolver_evidence > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has evidence that a registry has misbehaved."
          runbook: runbook.md#evidence-of-a-lie
      - alert: DcannCountryFails
        expr: >-
          sum by (job, instance, country) (rate(dcann_resolver_fetches_total{result!~"proved|cache-failed"}[5m]))
          / sum by (job, instance, country) (rate(dcann_resolver_fetches_total[5m])) > 0.5
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "Country {{ $labels.country }} fails many of the proof requests of {{ $labels.instance }}."
          runbook: runbook.md#a-country-gives-no-proved-answers
      - alert: DcannFollowingStopped
        expr: dcann_resolver_follow_lag_seconds > 60
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} no longer follows the log of country {{ $labels.country }}."
          runbook: runbook.md#following-has-stopped
      - alert: DcannCacheFails
        expr: rate(dcann_resolver_fetches_total{result="cache-failed"}[5m]) > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} cannot store what it has proved."
          runbook: runbook.md#a-full-disk
      - alert: DcannGateFails
        expr: sum by (job, instance, reason) (rate(dcann_gate_requests_total{reason=~"internal|full|upstream"}[5m])) > 0
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} keeps refusing requests for the reason {{ $labels.reason }}."
          runbook: runbook.md#requests-fail
      - alert: DcannRotationKeysChanged
        expr: max by (job) (dcann_gate_rotation_keys_changed) == 1
        labels: {severity: page}
        annotations:
          summary: "The rotation keys of the provider of {{ $labels.job }} have changed. A theft can be undone for 72 hours at most."
          runbook: runbook.md#a-providers-rotation-keys-have-changed
      - alert: DcannFilesDamaged
        expr: dcann_gate_damaged_files > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has damaged files of customers."
          runbook: runbook.md#files-are-damaged
      - alert: DcannInodesRunOut
        expr: dcann_gate_inodes_free / dcann_gate_inodes < 0.1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has less than a tenth of its inodes left."
          runbook: runbook.md#a-gate-runs-out-of-inodes
      - alert: DcannOffersNotCollected
        expr: >-
          sum by (job, instance) (rate(dcann_offer_fetches_total{result=~"unreachable|unproved"}[1h]))
          / sum by (job, instance) (rate(dcann_offer_fetches_total[1h])) > 0.9
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} gets the offers of hardly any company."
          runbook: runbook.md#offers-are-not-collected
      - alert: DcannLoginsFail
        expr: >-
          sum by (job, instance) (rate(dcann_attestor_logins_total{result="server_error"}[15m]))
          / sum by (job, instance) (rate(dcann_attestor_logins_total{result=~"attested|server_error"}[15m])) > 0.5
        for: 20m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} cannot verify most logins."
          runbook: runbook.md#logins-fail-at-an-attestor
      - alert: DcannTableLate
        expr: time() - dcann_coalition_due_seconds > 8 * 3600 # the default of wait is 6 hours
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has not published a table that is due."
          runbook: runbook.md#a-table-is-late

  - name: dcann-connectors
    rules:
      - alert: DcannWebhooksWait
        expr: dcann_connector_webhook_oldest_seconds > 15 * 60
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "The application {{ $labels.application }} does not accept the webhooks of {{ $labels.instance }}."
          runbook: runbook.md#webhooks-wait
      - alert: DcannNewsUnread
        expr: dcann_connector_vaults_failing + dcann_connector_feeds_failing > 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot read a vault's grant feed or a registry's event stream."
          runbook: runbook.md#a-connector-cannot-read-news
      - alert: DcannSignInsFail
        expr: >-
          sum by (job, instance) (rate(dcann_connector_logins_total{result="failed"}[15m]))
          / sum by (job, instance) (rate(dcann_connector_logins_total{result=~"signed-in|failed"}[15m])) > 0.5
        for: 20m
        labels: {severity: page}
        annotations:
          summary: "Most logins at {{ $labels.instance }} fail."
          runbook: runbook.md#logins-fail-at-a-connector

  # Witnesses and auditors.
  - name: dcann-watchers
    rules:
      - alert: DcannLogForked
        expr: dcann_witness_log_forked == 1
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has evidence that the log {{ $labels.origin }} has forked."
          runbook: runbook.md#evidence-of-a-lie
      - alert: DcannWitnessNotAsked
        expr: changes(dcann_witness_log_size[10m]) == 0
        for: 20m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cosigns nothing new of the log {{ $labels.origin }}."
          runbook: runbook.md#witnesses-do-not-cosign
      - alert: DcannAuditFindsLie
        expr: dcann_audit_failing{cause="rules"} == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "The registry {{ $labels.country }} fails the audit of {{ $labels.instance }}."
          runbook: runbook.md#an-audit-fails
      # The gauge stays until the next restore, so this fires for a day after it appears or changes. The range bridges restarts.
      - alert: DcannAuditFindsLostEntries
        expr: >-
          dcann_audit_lost_entries
          unless dcann_audit_lost_entries == last_over_time(dcann_audit_lost_entries[7d] offset 1d)
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "A restore of the registry {{ $labels.country }} has lost audited entries of the type {{ $labels.type }}."
          runbook: runbook.md#a-restore-has-lost-entries
      - alert: DcannAuditStands
        expr: dcann_audit_failing{cause!="rules"} == 1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot audit the registry {{ $labels.country }} ({{ $labels.cause }})."
          runbook: runbook.md#an-audit-fails
