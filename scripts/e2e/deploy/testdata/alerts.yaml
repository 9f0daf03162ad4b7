# For each alert of docs/deploy/rules.yaml: cases in which it fires, and cases in which it is quiet.
#
# A case is one series and its values in promtool's notation, or several with " & " between. There is one value a minute,
# and the alert is looked at in the minute `at`. Each series also gets the labels job="dcann" and instance="a", unless it has a job.
DcannDown: {at: 3, fires: [up 1 0 0 0], quiet: [up 1 1 0 0, 'up{job="other"} 0x3']}
DcannNotReady: {at: 3, fires: [dcann_node_ready 1 0 0 0, dcann_ready 1 0 0 0], quiet: [dcann_node_ready 0 1 0 0 & dcann_ready 1x3]}
DcannWarning: {at: 30, fires: [dcann_warning 1x30], quiet: [dcann_warning 0 1x29]}
DcannDiskFillsUp: {at: 5, fires: [dcann_disk_free_bytes 1000000000x5], quiet: [dcann_disk_free_bytes 1100000000x5]}
DcannCertificateExpires: {at: 1, fires: [dcann_certificate_warning 1x1], quiet: [dcann_certificate_warning 0x1]}
DcannClusterVersionOutdated: {at: 1440, fires: [dcann_state_level_outdated 1x1440], quiet: [dcann_state_level_outdated 0 1x1439]}
DcannSplitBrain: {at: 1, fires: [dcann_split_brain 0 1], quiet: [dcann_split_brain 1 0]}
DcannBackupOld:
  at: 1815
  fires:
    - dcann_backup_last_success_timestamp_seconds 60x1815
    - dcann_backup_last_success_timestamp_seconds 60x1815 & dcann_backup_last_success_timestamp_seconds{job="dcann",instance="b"} 9000000x1815
  quiet:
    - dcann_backup_last_success_timestamp_seconds 0x1815
    - dcann_backup_last_success_timestamp_seconds 60x1815 & dcann_backup_last_success_timestamp_seconds{job="dcann",instance="b"} 86400x1815
DcannNoBackup:
  at: 1815
  fires: [dcann_backup_last_success_timestamp_seconds 0x1815, dcann_backup_last_success_timestamp_seconds 9000000x1815]
  quiet:
    - dcann_backup_last_success_timestamp_seconds 9000000x1000 60000x815
    - dcann_backup_last_success_timestamp_seconds _x60 0x1755
    - dcann_backup_last_success_timestamp_seconds 0x1815 & dcann_backup_last_success_timestamp_seconds{job="dcann",instance="b"} 0x60 3600x60
DcannChangesNotBackedUp:
  at: 70
  fires:
    - dcann_backup_changes_last_success_timestamp_seconds 0+60x58 3480x12
    - dcann_backup_changes_last_success_timestamp_seconds 0x70
    - dcann_backup_changes_last_success_timestamp_seconds 999999x70
  quiet:
    - dcann_backup_changes_last_success_timestamp_seconds 0+60x64 3840x6
    - dcann_backup_changes_last_success_timestamp_seconds _x30 0x40
    - dcann_backup_changes_last_success_timestamp_seconds 0x70 & dcann_backup_changes_last_success_timestamp_seconds{job="dcann",instance="b"} 0+60x70
DcannJournalNotBackedUp:
  at: 70
  fires:
    - dcann_backup_journal_last_success_timestamp_seconds 0+60x58 3480x12
    - dcann_backup_journal_last_success_timestamp_seconds 0x70 & dcann_backup_journal_last_success_timestamp_seconds{job="dcann",instance="b"} 0+60x70
    - dcann_backup_journal_last_success_timestamp_seconds 999999x70
  quiet:
    - dcann_backup_journal_last_success_timestamp_seconds 0+60x64 3840x6
    - dcann_backup_journal_last_success_timestamp_seconds _x30 0x40
DcannRehearsalFails:
  at: 1
  fires:
    - dcann_rehearsal_success 1 0 & dcann_rehearsal_timestamp_seconds 0 60
    - dcann_rehearsal_success 1 1 & dcann_rehearsal_timestamp_seconds -700000 -700000
    - dcann_rehearsal_success 1 1 & dcann_rehearsal_timestamp_seconds 9000000 9000000
  quiet:
    - dcann_rehearsal_success 0 1 & dcann_rehearsal_timestamp_seconds -600000 -600000
DcannRehearsalKeyUnchecked: {at: 1, fires: [dcann_rehearsal_key_checked 1 0], quiet: [dcann_rehearsal_key_checked 0 1]}
DcannZoneExpires: {at: 10, fires: [dcann_zone_validity_left 0.49x10], quiet: [dcann_zone_validity_left 0 0.51x9]}
DcannLookupsSlow:
  at: 12
  fires:
    - 'dcann_http_request_seconds_bucket{route="/v1/records/:did/bundle",le="2.5"} 0+70x12 & dcann_http_request_seconds_count{route="/v1/records/:did/bundle"} 0+100x12'
    - 'dcann_http_request_seconds_bucket{route="/v1/records/:did",le="0.5"} 0+70x12 & dcann_http_request_seconds_count{route="/v1/records/:did"} 0+100x12 & dcann_node_ready 1x12'
  quiet:
    - 'dcann_http_request_seconds_bucket{route="/v1/records/:did",le="0.5"} 0+80x12 & dcann_http_request_seconds_count{route="/v1/records/:did"} 0+100x12 & dcann_node_ready 1x12'
    - 'dcann_http_request_seconds_bucket{route="/v1/records/:did",le="0.5"} 0+0x12 & dcann_http_request_seconds_count{route="/v1/records/:did"} 0+100x12' # a resolver
    - 'dcann_http_request_seconds_bucket{route="/v1/records/:did/bundle",le="0.5"} 0+0x12 & dcann_http_request_seconds_count{route="/v1/records/:did/bundle"} 0+100x12 & dcann_node_ready 1x12'
    - 'dcann_http_request_seconds_bucket{route="/v1/events",le="2.5"} 0+0x12 & dcann_http_request_seconds_count{route="/v1/events"} 0+100x12'
DcannClientsThrottled:
  at: 32
  fires:
    - 'dcann_http_limited_total{limit="creations"} 0+1x32'
    - 'dcann_http_limited_total{limit="requests"} 0+200x32 & dcann_http_requests_total 0+1000x32'
  quiet:
    - 'dcann_http_limited_total{limit="creations"} 0+100x10 1000x22'
    - 'dcann_http_limited_total{limit="requests"} 0+60x32 & dcann_http_requests_total 0+60000x32'
DcannRotationKeysChanged: {at: 1, fires: [dcann_gate_rotation_keys_changed 0 1], quiet: [dcann_gate_rotation_keys_changed 1 0]}
DcannRequestsFail:
  at: 12
  fires:
    - dcann_http_requests_total{status="500"} 0+1x12
    - dcann_attestor_requests_total{code="502"} 0+1x12
    - dcann_coalition_requests_total{code="500"} 0+1x12
    - dcann_connector_requests_total{code="500"} 0+1x12
    - dcann_connector_api_requests_total{code="500"} 0+1x12
  quiet:
    - dcann_http_requests_total{status="503"} 0+1x12 & dcann_attestor_requests_total{code="400"} 0+1x12
    - dcann_http_requests_total{status="500"} 0x8 1x3
DcannConnectionsRefused:
  at: 12
  fires: ['dcann_http_connections_closed_total{which="new"} 0+1x12']
  quiet: ['dcann_http_connections_closed_total{which="waiting"} 0+1x12']
DcannDescriptorsRunOut:
  at: 5
  fires: [process_open_fds 950x5 & process_max_fds 1000x5]
  quiet: [process_open_fds 850x5 & process_max_fds 1000x5]
DcannRestarts: {at: 4, fires: [process_start_time_seconds 1+60x4], quiet: [process_start_time_seconds 1 1 1 170 170]}

DcannNoLeader: {at: 2, fires: [dcann_raft_leader_known 1 0 0], quiet: [dcann_raft_leader_known 1 1 0]}
DcannStale: {at: 1, fires: [dcann_staleness_seconds 6 66], quiet: [dcann_staleness_seconds 4 6]}
DcannForwardsFail:
  at: 7
  fires: [dcann_forward_errors_total 0+20x7 & dcann_forwards_total 0+1000x7]
  quiet: [dcann_forward_errors_total 0+5x7 & dcann_forwards_total 0+1000x7, dcann_forward_errors_total 9x7 & dcann_forwards_total 9x7]
DcannMemberUnhealthy:
  at: 5
  fires: # also if the leader changes meanwhile
    - dcann_member_healthy{member="c"} 0 0 0 stale & dcann_member_healthy{job="dcann",instance="b",member="c"} _ _ _ 0 0 0
    - dcann_member_healthy{member="c"} 0x5 & dcann_split_brain 1x5 & dcann_left_behind 0x5
  quiet: ['dcann_member_healthy{member="c"} 1 0x4', 'dcann_member_healthy{member="c"} 0x5 & dcann_left_behind 1x5']
DcannVoterLost: {at: 16, fires: [dcann_raft_voters 5 4x15], quiet: [dcann_raft_voters 3 4x15, dcann_raft_voters 3 2x5 3x9]}
DcannStateDiffers: {at: 1, fires: [dcann_member_state_differs 0 1], quiet: [dcann_member_state_differs 0 0]}
DcannBadSignature:
  at: 70
  fires: [dcann_raft_bad_signatures_total 0x68 1 1, dcann_raft_bad_signatures_total _x68 1 1 1]
  quiet: [dcann_raft_bad_signatures_total 0x70, dcann_raft_bad_signatures_total 0 1x69]
DcannLeaderChanges:
  at: 5
  fires: [dcann_raft_leader_changes_total 0+1x5, dcann_pauses_total 0+1x5]
  quiet: [dcann_raft_leader_changes_total 9 9 10 10 11 11 & dcann_pauses_total 9x5]
DcannStatesCopied:
  at: 5
  fires: [dcann_raft_states_sent_total 0+1x5, dcann_raft_states_installed_total 0+1x5]
  quiet: [dcann_raft_states_sent_total 0 1x4 & dcann_raft_states_installed_total 0 1x4]
DcannNodePortCrowded: {at: 12, fires: [dcann_node_strangers_closed_total 0+5x12], quiet: [dcann_node_strangers_closed_total 0 5x11]}
DcannLogLinesDropped: {at: 1, fires: [dcann_log_lines_dropped_total 0 1], quiet: [dcann_log_lines_dropped_total 7 7]}

DcannDiskFull: {at: 1, fires: [dcann_disk_low 0 1], quiet: [dcann_disk_low 1 0]}
DcannPolicyChanged:
  at: 70
  fires:
    - dcann_policy_version 1x68 2
    - dcann_policy_version 1x20 _x30 2x20 # while no node was scraped
    - dcann_policy_version 3x60 2x10 # a restore has lost a policy
  quiet:
    - dcann_policy_version 1x5 2x65
    - dcann_policy_version _x60 1x10 # a new registry
    - dcann_policy_version 2x70 & dcann_policy_version{job="dcann",instance="b"} _x60 1 2x9 # a node catches up
DcannOrganisationRevoked:
  at: 70
  fires:
    - dcann_organisations{status="revoked"} 0x68 1
    - dcann_organisations{status="revoked"} 4x20 _x30 5x20
    - dcann_organisations{status="revoked"} 2x30 1x20 2x20
  quiet:
    - dcann_organisations{status="revoked"} 0x5 1x65
    - dcann_organisations{status="revoked"} 2x60 1x10
    - dcann_organisations{status="revoked"} _x60 3x10 & dcann_organisations{status="suspended"} 0x60 1x10
    - dcann_organisations{status="revoked"} 2x70 & dcann_organisations{job="dcann",instance="b",status="revoked"} _x60 0 2x9
DcannUnusualGrowth:
  at: 1520
  fires:
    - dcann_journal_entries 0+200x1440 288000+2000x80
    - dcann_journal_entries _x1440 0+200x80
    - dcann_organisations{status="pending"} 5x1440 5+10x80
  quiet:
    - dcann_journal_entries 0+2000x1520
    - dcann_journal_entries 0x1440 0+100x80
    - dcann_journal_entries 900000x1520 & dcann_journal_entries{job="dcann",instance="b"} 0x1480 900000x40
    - dcann_organisations{status="pending"} 900x1480 0x40 & dcann_organisations{status="active"} 0x1480 900x40
DcannErasureLate:
  at: 1
  fires: [dcann_erasure_oldest_pending_seconds 550000x1 & dcann_erasure_deadline_seconds 604800x1]
  quiet: [dcann_erasure_oldest_pending_seconds 510000x1 & dcann_erasure_deadline_seconds 604800x1]
DcannDiskHangs: {at: 1, fires: [dcann_raft_log_stalled_seconds 0 4], quiet: [dcann_raft_log_stalled_seconds 0 2]}
DcannDiskSlow:
  at: 12
  fires:
    - dcann_raft_log_write_seconds_bucket{le="0.5"} 0+95x12 & dcann_raft_log_write_seconds_bucket{le="+Inf"} 0+100x12
  quiet:
    - dcann_raft_log_write_seconds_bucket{le="0.5"} 0+995x12 & dcann_raft_log_write_seconds_bucket{le="+Inf"} 0+1000x12
DcannApplyLags: {at: 5, fires: [dcann_raft_apply_lag_entries 10001x5], quiet: [dcann_raft_apply_lag_entries 9000x5]}
DcannFlushFails:
  at: 10
  fires: [dcann_raft_durable_lag_entries 5+5x10 & dcann_raft_durable_index 70x10]
  quiet:
    - dcann_raft_durable_lag_entries 5+5x10 & dcann_raft_durable_index 70+100x10
    - dcann_raft_durable_lag_entries 0x10 & dcann_raft_durable_index 70x10
DcannRaftLogGrows: {at: 60, fires: [dcann_raft_log_bytes 700000000x60], quiet: [dcann_raft_log_bytes 500000000x60]}
DcannClockDoubted: {at: 1, fires: [dcann_clock_doubted 0 1], quiet: [dcann_clock_doubted 0 0]}
DcannClockOff:
  {at: 1, fires: [dcann_clock_offset_seconds 3 3, dcann_clock_offset_seconds -3 -3], quiet: [dcann_clock_offset_seconds -1 -1]}
DcannMemberClockOff: {at: 1, fires: [dcann_member_clock_offset_seconds -3 -3], quiet: [dcann_member_clock_offset_seconds 1 1]}
DcannRegistryTimeAhead: {at: 1, fires: [dcann_registry_time_ahead_seconds 0 60], quiet: [dcann_registry_time_ahead_seconds 0 0]}

DcannLogNotPublished: {at: 2, fires: [dcann_log_published_age_seconds 70+60x2], quiet: [dcann_log_published_age_seconds 90x2]}
DcannLogNotSealed:
  at: 3
  fires: [dcann_journal_entries 10+1x3 & dcann_log_entries 9x3]
  quiet: [dcann_journal_entries 10+1x3 & dcann_log_entries 9+1x3, dcann_journal_entries 9x3 & dcann_log_entries 9x3]
DcannWitnessObjects: {at: 1, fires: [dcann_witness_objections 0 1], quiet: [dcann_witness_objections 0 0]}
DcannLogUnwitnessed: {at: 1, fires: [dcann_log_unwitnessed_total 0 1], quiet: [dcann_log_unwitnessed_total 4 4]}
DcannWitnessSilent:
  at: 10
  fires: ['dcann_witness_cosigned{witness="w"} 0x10 & dcann_witness_cosigned{witness="v"} 1x10']
  quiet: ['dcann_witness_cosigned{witness="w"} 0x4 1 0x4']
DcannNoWitnesses:
  at: 60
  fires: [dcann_witnesses 0x60 & dcann_raft_leader 1x60]
  quiet: [dcann_witnesses 2x60 & dcann_raft_leader 1x60, dcann_witnesses 0x60 & dcann_raft_leader 0x60]
DcannUnresolvable: {at: 2, fires: [dcann_node_resolvable 0 0 0], quiet: [dcann_node_resolvable 1 0 0]}

DcannEvidence: {at: 1, fires: [dcann_resolver_evidence 0 1], quiet: [dcann_resolver_evidence 0 0]}
DcannCountryFails:
  at: 12
  fires:
    - dcann_resolver_fetches_total{country="xa",result="unreachable"} 0+1x12 & dcann_resolver_fetches_total{country="xb",result="proved"} 0+9x12
  quiet:
    - dcann_resolver_fetches_total{country="xa",result="unreachable"} 0+1x12 & dcann_resolver_fetches_total{country="xa",result="proved"} 0+9x12
DcannFollowingStopped:
  at: 3
  fires: ['dcann_resolver_follow_lag_seconds{country="xa"} 2+60x3']
  quiet: ['dcann_resolver_follow_lag_seconds{country="xa"} 2 62 122 2']
DcannCacheFails:
  at: 3
  fires: ['dcann_resolver_fetches_total{result="cache-failed"} 0+1x3']
  quiet: ['dcann_resolver_fetches_total{result="stale"} 0+1x3']
DcannGateFails:
  at: 12
  fires: ['dcann_gate_requests_total{reason="upstream"} 0+1x12']
  quiet: ['dcann_gate_requests_total{reason="quota"} 0+1x12']
DcannFilesDamaged: {at: 1, fires: [dcann_gate_damaged_files 0 1], quiet: [dcann_gate_damaged_files 0 0]}
DcannInodesRunOut:
  at: 6
  fires: [dcann_gate_inodes 1000x6 & dcann_gate_inodes_free 99x6]
  quiet: [dcann_gate_inodes 1000x6 & dcann_gate_inodes_free 100x6]
DcannOffersNotCollected:
  at: 62
  fires: ['dcann_offer_fetches_total{result="unreachable"} 0+9x62 & dcann_offer_fetches_total{result="ok"} 5x62']
  quiet: ['dcann_offer_fetches_total{result="unreachable"} 0+9x62 & dcann_offer_fetches_total{result="ok"} 0+5x62']
DcannLoginsFail:
  at: 22
  fires: ['dcann_attestor_logins_total{result="server_error"} 0+3x22 & dcann_attestor_logins_total{result="access_denied"} 0+9x22']
  quiet: ['dcann_attestor_logins_total{result="server_error"} 0+3x22 & dcann_attestor_logins_total{result="attested"} 0+9x22']
DcannTableLate: {at: 10, fires: [dcann_coalition_due_seconds -29000x10], quiet: [dcann_coalition_due_seconds -21600x10]}

DcannWebhooksWait:
  at: 6
  fires: [dcann_connector_webhook_oldest_seconds 901+60x6]
  quiet: [dcann_connector_webhook_oldest_seconds 500+60x6]
DcannNewsUnread:
  at: 61
  fires:
    - dcann_connector_vaults_failing 1x61 & dcann_connector_feeds_failing 0x61
    - dcann_connector_vaults_failing 0x61 & dcann_connector_feeds_failing 1x61
  quiet: [dcann_connector_vaults_failing 0x5 1x55 & dcann_connector_feeds_failing 0x61]
DcannSignInsFail:
  at: 22
  fires: ['dcann_connector_logins_total{result="failed"} 0+3x22 & dcann_connector_logins_total{result="denied"} 0+9x22']
  quiet: ['dcann_connector_logins_total{result="failed"} 0+3x22 & dcann_connector_logins_total{result="signed-in"} 0+9x22']

DcannLogForked: {at: 1, fires: [dcann_witness_log_forked 0 1], quiet: [dcann_witness_log_forked 0 0]}
DcannWitnessNotAsked: {at: 20, fires: [dcann_witness_log_size 7x20], quiet: [dcann_witness_log_size 7+1x20]}
DcannAuditFindsLie:
  at: 1
  fires: ['dcann_audit_failing{cause="rules"} 1 1']
  quiet: ['dcann_audit_failing{cause="rules"} 0 0 & dcann_audit_failing{cause="files"} 1 1']
DcannAuditFindsLostEntries:
  at: 1500
  fires: [dcann_audit_lost_entries _x1490 3x10, dcann_audit_lost_entries 3x1490 1x10]
  quiet: [dcann_audit_lost_entries 3x1500, dcann_audit_lost_entries 3x10 _x1480 3x10]
DcannAuditStands:
  at: 10
  fires: ['dcann_audit_failing{cause="release"} 1x10']
  quiet: ['dcann_audit_failing{cause="unreachable"} 0 1x9 & dcann_audit_failing{cause="rules"} 1x10']
