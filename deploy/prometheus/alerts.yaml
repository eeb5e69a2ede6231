# Alert rules for Prometheus. docs/alerts.md says for each what it means and what to do. Adapt the thresholds to your cluster.
groups:
  - name: atolldb
    rules:
      - alert: AtollNodeDown
        expr: up{job="atolldb"} == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          runbook: docs/alerts.md#atollnodedown
      - alert: AtollNoTargets
        expr: absent(up{job="atolldb"})
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Prometheus knows no node of the job atolldb
          runbook: docs/alerts.md#atollnotargets
      - alert: AtollNodeNotReady
        expr: atoll_ready == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} takes no requests"
          runbook: docs/alerts.md#atollnodenotready
      - alert: AtollNoQuorum
        expr: (atoll_can_write == 0 or atoll_partitions_without_quorum > 0) and atoll_ready == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} does not take all writes at LOCAL_QUORUM"
          runbook: docs/alerts.md#atollnoquorum
      - alert: AtollDataUnreachable
        expr: min by (region) (atoll_partitions_unreachable and atoll_ready == 1) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "no node of {{ $labels.region }} reaches a copy of {{ $value }} partitions"
          runbook: docs/alerts.md#atolldataunreachable
      - alert: AtollRequestsFail
        # A longer window would keep the rate up, and let the alert begin, after a short outage has ended.
        expr: >-
          sum by (region) (rate(atoll_operations_total{outcome=~"quorum_unavailable|quorum_timeout|maybe_applied|storage_failed|row_damaged|internal"}[2m]))
          / sum by (region) (rate(atoll_operations_total[2m])) > 0.01
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests in {{ $labels.region }} fail"
          runbook: docs/alerts.md#atollrequestsfail
      - alert: AtollRequestsSlow
        expr: >-
          histogram_quantile(0.99, sum by (le, instance, method) (rate(atoll_request_duration_seconds_bucket{method=~"Get|Put"}[5m]))) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "one {{ $labels.method }} in a hundred takes {{ $value | humanizeDuration }} at {{ $labels.instance }}"
          runbook: docs/alerts.md#atollrequestsslow
      - alert: AtollReplicationLag
        expr: >-
          histogram_quantile(0.99, sum by (le, from_region, to_region) (rate(atoll_replication_lag_seconds_bucket[5m]))) > 30
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "writes of {{ $labels.from_region }} reach {{ $labels.to_region }} {{ $value | humanizeDuration }} late"
          runbook: docs/alerts.md#atollreplicationlag
      - alert: AtollPeerAway
        # The cores of a host reach each other also while it is cut off. The second line is for a cluster of one host.
        expr: >-
          max by (peer, peer_region) (atoll_peer_alive unless atoll_peer_same_host == 1) == 0
          or max by (peer, peer_region) (atoll_peer_alive) == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "no node reaches {{ $labels.peer }}"
          runbook: docs/alerts.md#atollpeeraway
      - alert: AtollLinksFlap
        # Each new link counts as alive for some seconds, so AtollPeerAway and AtollRegionCutOff never begin.
        # A link that other nodes avoid may look steady for some seconds between two flaps.
        expr: count by (instance) (max_over_time(atoll_peer_flapping[1m]) == 1) > 0
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} links of {{ $labels.instance }} fall silent again and again"
          runbook: docs/alerts.md#atolllinksflap
      - alert: AtollRegionCutOff
        # Not of a region and itself: a node may be the only one that is left there. Nor of regions that hold no data.
        expr: >-
          max by (region, peer_region) (atoll_peer_alive) == 0
          unless on (region, peer_region) label_replace(atoll_peer_alive, "peer_region", "$1", "region", "(.+)")
          unless on (region, peer_region) sum by (region, peer_region) (atoll_peer_partitions) == 0
          unless on (region) sum by (region) (atoll_partitions_held) == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "no node of {{ $labels.region }} hears one of {{ $labels.peer_region }}"
          runbook: docs/alerts.md#atollregioncutoff
      - alert: AtollMoveStalled
        expr: min(atoll_move_since_step_seconds and atoll_partitions_moving > 0) > 1800
        labels: { severity: warning }
        annotations:
          summary: "no partition has ended a step of its move for {{ $value | humanizeDuration }}"
          runbook: docs/alerts.md#atollmovestalled
      - alert: AtollHintsExpireSoon
        expr: atoll_hints_oldest_seconds > 7200
        labels: { severity: warning }
        annotations:
          summary: "a peer of {{ $labels.instance }} has been away for {{ $value | humanizeDuration }}"
          runbook: docs/alerts.md#atollhintsexpiresoon
      - alert: AtollDeletesBlocked
        expr: atoll_deletes_blocked_seconds > 86400
        labels: { severity: warning }
        annotations:
          summary: "deletes on {{ $labels.instance }} have waited for {{ $value | humanizeDuration }}"
          runbook: docs/alerts.md#atolldeletesblocked
      - alert: AtollDiskFilling
        expr: atoll_disk_free_bytes / atoll_disk_total_bytes < 0.15
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the disk of {{ $labels.instance }} are free"
          runbook: docs/alerts.md#atolldiskfilling
      - alert: AtollDiskLow
        expr: atoll_disk_low == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} refuses values, because its disk is nearly full"
          runbook: docs/alerts.md#atolldisklow
      - alert: AtollRestartDue
        expr: atoll_store_manifest_bytes > 4 * 1024 ^ 3
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "the MANIFEST of {{ $labels.instance }} has {{ $value | humanize1024 }}B, and grows until the node is restarted"
          runbook: docs/alerts.md#atollrestartdue
      - alert: AtollStoreOutgrown
        expr: atoll_store_tables > atoll_store_open_tables_max
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "the store of {{ $labels.instance }} has {{ $value }} tables, which is more than the node keeps open"
          runbook: docs/alerts.md#atollstoreoutgrown
      - alert: AtollDiskSlow
        # A longer window would keep the rate up, and let the alert begin, after a short burst has ended.
        expr: rate(atoll_operations_shed_total[2m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} refuses {{ $value | humanize }} operations a second, because its disk does not keep up with the reads"
          runbook: docs/alerts.md#atolldiskslow
      # A node counts some damage when it starts. If its series is new then, as that of a new pod, `increase` sees no rise.
      - alert: AtollRowsDamaged
        expr: increase(atoll_rows_damaged_total[1h]) > 0 or increase(atoll_stores_repaired_total[1h]) > 0 or (atoll_stores_repaired_total > 0 unless atoll_stores_repaired_total offset 1h)
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has found damaged rows or files"
          runbook: docs/alerts.md#atollrowsdamaged
      - alert: AtollRowsLost
        expr: increase(atoll_rows_lost_total[1h]) > 0 or increase(atoll_sole_copies_damaged_total[1h]) > 0 or (atoll_sole_copies_damaged_total > 0 unless atoll_sole_copies_damaged_total offset 1h) or (atoll_rows_lost_total > 0 unless atoll_rows_lost_total offset 1h)
        labels: { severity: critical }
        annotations:
          summary: "writes were lost that only {{ $labels.instance }} had"
          runbook: docs/alerts.md#atollrowslost
      - alert: AtollCertificateExpires
        expr: atoll_certificate_expires_timestamp_seconds - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: "the certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          runbook: docs/alerts.md#atollcertificateexpires
      - alert: AtollAuthorityExpires
        expr: min by (setting) (atoll_authority_expires_timestamp_seconds) - time() < 30 * 86400
        labels: { severity: warning }
        annotations:
          summary: "the authority in {{ $labels.setting }} expires in {{ $value | humanizeDuration }}"
          runbook: docs/alerts.md#atollauthorityexpires
      - alert: AtollClockWrong
        # The cores of a host share a clock, so they always agree.
        expr: >-
          min by (peer) (abs(atoll_peer_clock_offset_seconds) and atoll_peer_alive == 1 unless atoll_peer_same_host == 1) > 0.25
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "the clock of {{ $labels.peer }} is wrong by {{ $value | humanizeDuration }}"
          runbook: docs/alerts.md#atollclockwrong
      - alert: AtollOverloaded
        expr: atoll_event_loop_lag_seconds{lag_quantile="0.99"} > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has more to do than its core can"
          runbook: docs/alerts.md#atolloverloaded
