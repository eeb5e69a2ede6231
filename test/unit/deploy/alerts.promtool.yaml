# Cases for `promtool test rules`. metrics.test.ts runs them where promtool is installed.
rule_files: [../../../deploy/prometheus/alerts.yaml]
evaluation_interval: 30s
tests:
  - name: a job without targets raises an alert, and so does a MANIFEST beyond 4 GiB
    interval: 1m
    input_series:
      - { series: 'up{job="atolldb"}', values: 1x10 stale }
      - { series: 'atoll_store_manifest_bytes{instance="a"}', values: 4.2e9x20 }
      - { series: 'atoll_store_manifest_bytes{instance="b"}', values: 4.3e9x20 }
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples: [{ labels: '{alertname="AtollRestartDue",instance="b"}', value: 1 }]
      - expr: count(ALERTS{alertname="AtollNoTargets",alertstate="firing"})
        eval_time: 18m
        exp_samples: [{ labels: "{}", value: 1 }]
  - name: each store is held against the open tables of its own node
    interval: 1m
    input_series:
      - { series: 'atoll_store_tables{instance="a"}', values: 900x70 }
      - { series: 'atoll_store_open_tables_max{instance="a"}', values: 1250x70 }
      - { series: 'atoll_store_tables{instance="b"}', values: 300x70 }
      - { series: 'atoll_store_open_tables_max{instance="b"}', values: 256x70 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="AtollStoreOutgrown",alertstate="firing"})
        eval_time: 65m
        exp_samples: [{ labels: '{instance="b"}', value: 1 }]
  - name: shed operations raise an alert while they go on, and none after a burst
    interval: 30s
    input_series:
      - { series: 'atoll_operations_shed_total{instance="a"}', values: 0+500x3 1500x26 }
      - { series: 'atoll_operations_shed_total{instance="b"}', values: 0+5x30 }
    promql_expr_test:
      - expr: count by (instance) (max_over_time(ALERTS{alertname="AtollDiskSlow",alertstate="firing"}[15m]))
        eval_time: 15m
        exp_samples: [{ labels: '{instance="b"}', value: 1 }]
  - name: partitions whose only node is dead raise alerts at a node that is well itself
    interval: 30s
    input_series:
      - { series: 'atoll_ready{instance="a",region="eu"}', values: 1x10 }
      - { series: 'atoll_can_write{instance="a",region="eu"}', values: 1x10 }
      - { series: 'atoll_partitions_without_quorum{instance="a",region="eu"}', values: 0 16x9 }
      - { series: 'atoll_partitions_unreachable{instance="a",region="eu"}', values: 0 16x9 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="AtollNoQuorum"}', value: 1 }
          - { labels: '{alertname="AtollDataUnreachable"}', value: 1 }
  - name: failures raise an alert while they last, and none after a short outage
    interval: 30s
    input_series:
      - { series: 'atoll_operations_total{region="eu",outcome="ok"}', values: 0+100x30 }
      - { series: 'atoll_operations_total{region="eu",outcome="quorum_unavailable"}', values: 0+50x2 100x27 }
      - { series: 'atoll_operations_total{region="us",outcome="quorum_unavailable"}', values: 0+50x30 }
    promql_expr_test:
      - expr: count by (region) (max_over_time(ALERTS{alertname="AtollRequestsFail",alertstate="firing"}[15m]))
        eval_time: 15m
        exp_samples: [{ labels: '{region="us"}', value: 1 }]
  - name: only a region with data counts as cut off, also where nodes do not tell what their peers hold
    interval: 30s
    input_series:
      - { series: 'atoll_partitions_held{region="eu"}', values: 8x10 }
      - { series: 'atoll_partitions_held{region="ap"}', values: 0x10 }
      - { series: 'atoll_peer_alive{region="ap",peer="eu-1",peer_region="eu"}', values: 0x10 }
      - { series: 'atoll_peer_alive{region="eu",peer="ap-1",peer_region="ap"}', values: 0x10 }
      - { series: 'atoll_peer_partitions{region="eu",peer="ap-1",peer_region="ap"}', values: 0x10 }
      - { series: 'atoll_peer_alive{region="eu",peer="us-1",peer_region="us"}', values: 0x10 }
      - { series: 'atoll_peer_partitions{region="eu",peer="us-1",peer_region="us"}', values: 8x10 }
      - { series: 'atoll_peer_alive{region="eu",peer="af-1",peer_region="af"}', values: 0x10 }
    promql_expr_test:
      - expr: count by (region, peer_region) (ALERTS{alertname="AtollRegionCutOff",alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - { labels: '{region="eu",peer_region="us"}', value: 1 }
          - { labels: '{region="eu",peer_region="af"}', value: 1 }
  - name: links that flap raise an alert although the peer is often alive, and three stalls in a row do not
    interval: 30s
    input_series:
      - { series: 'atoll_peer_flapping{instance="a",peer="b"}', values: 1 1 1 1 0 1x7 }
      - { series: 'atoll_peer_flapping{instance="b",peer="c"}', values: 0 1 0x10 }
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples: [{ labels: '{alertname="AtollLinksFlap",instance="a"}', value: 1 }]
  - name: a move that stands still raises an alert, although one node has not heard of it
    interval: 1m
    input_series:
      - { series: 'up{job="atolldb"}', values: 1x40 }
      - { series: 'atoll_partitions_moving{instance="a"}', values: 5x40 }
      - { series: 'atoll_move_since_step_seconds{instance="a"}', values: 0+60x40 }
      - { series: 'atoll_partitions_moving{instance="b"}', values: 0x40 }
      - { series: 'atoll_move_since_step_seconds{instance="b"}', values: 0x40 }
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 29m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 32m
        exp_samples: [{ labels: '{alertname="AtollMoveStalled"}', value: 1 }]
  - name: the cores of a host do not vouch for each other's clock
    interval: 1m
    input_series:
      - { series: 'up{job="atolldb"}', values: 1x10 }
      - { series: 'atoll_peer_alive{instance="h1",peer="h2-core-1"}', values: 1x10 }
      - { series: 'atoll_peer_same_host{instance="h1",peer="h2-core-1"}', values: 0x10 }
      - { series: 'atoll_peer_clock_offset_seconds{instance="h1",peer="h2-core-1"}', values: 5x10 }
      - { series: 'atoll_peer_alive{instance="h2-core-2",peer="h2-core-1"}', values: 1x10 }
      - { series: 'atoll_peer_same_host{instance="h2-core-2",peer="h2-core-1"}', values: 1x10 }
      - { series: 'atoll_peer_clock_offset_seconds{instance="h2-core-2",peer="h2-core-1"}', values: 0x10 }
      # A node of an earlier version does not tell which peers share its host, and counts as before.
      - { series: 'atoll_peer_alive{instance="old",peer="h1"}', values: 1x10 }
      - { series: 'atoll_peer_clock_offset_seconds{instance="old",peer="h1"}', values: 0x10 }
      - { series: 'atoll_peer_alive{instance="h2-core-2",peer="h1"}', values: 1x10 }
      - { series: 'atoll_peer_clock_offset_seconds{instance="h2-core-2",peer="h1"}', values: -5x10 }
    promql_expr_test:
      - expr: count by (alertname, peer) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples: [{ labels: '{alertname="AtollClockWrong",peer="h2-core-1"}', value: 1 }]
  - name: a core is away when no other host reaches it, or when the other cores of a sole host do not
    interval: 1m
    input_series:
      - { series: 'atoll_peer_alive{instance="h1",peer="h2-core-1"}', values: 0x15 }
      - { series: 'atoll_peer_same_host{instance="h1",peer="h2-core-1"}', values: 0x15 }
      - { series: 'atoll_peer_alive{instance="h2-core-2",peer="h2-core-1"}', values: 1x15 }
      - { series: 'atoll_peer_same_host{instance="h2-core-2",peer="h2-core-1"}', values: 1x15 }
      - { series: 'atoll_peer_alive{instance="sole-core-1",peer="sole-core-2"}', values: 1x15 }
      - { series: 'atoll_peer_same_host{instance="sole-core-1",peer="sole-core-2"}', values: 1x15 }
      - { series: 'atoll_peer_alive{instance="sole-core-1",peer="sole-core-3"}', values: 0x15 }
      - { series: 'atoll_peer_same_host{instance="sole-core-1",peer="sole-core-3"}', values: 1x15 }
    promql_expr_test:
      - expr: count by (peer) (ALERTS{alertname="AtollPeerAway",alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - { labels: '{peer="h2-core-1"}', value: 1 }
          - { labels: '{peer="sole-core-3"}', value: 1 }
  - name: a slow node is named, although it answers few of the requests
    interval: 1m
    input_series:
      - {
          series: 'atoll_request_duration_seconds_bucket{instance="a",region="eu",method="Put",le="0.1"}',
          values: 0x15,
        }
      - {
          series: 'atoll_request_duration_seconds_bucket{instance="a",region="eu",method="Put",le="1"}',
          values: 0+50x15,
        }
      - {
          series: 'atoll_request_duration_seconds_bucket{instance="a",region="eu",method="Put",le="+Inf"}',
          values: 0+50x15,
        }
      - {
          series: 'atoll_request_duration_seconds_bucket{instance="b",region="eu",method="Put",le="0.1"}',
          values: 0+9000x15,
        }
      - {
          series: 'atoll_request_duration_seconds_bucket{instance="b",region="eu",method="Put",le="1"}',
          values: 0+9000x15,
        }
      - {
          series: 'atoll_request_duration_seconds_bucket{instance="b",region="eu",method="Put",le="+Inf"}',
          values: 0+9000x15,
        }
    alert_rule_test:
      - alertname: AtollRequestsSlow
        eval_time: 15m
        exp_alerts:
          - exp_labels: { instance: a, method: Put, severity: warning }
            exp_annotations:
              summary: one Put in a hundred takes 991ms at a
              runbook: docs/alerts.md#atollrequestsslow
  - name: a loss that a new pod has counted before its first scrape raises the alert, for an hour
    interval: 1m
    input_series:
      - { series: 'atoll_sole_copies_damaged_total{instance="new"}', values: _x70 16x80 }
    promql_expr_test:
      - expr: count(ALERTS{alertname="AtollRowsLost",alertstate="firing"})
        eval_time: 75m
        exp_samples: [{ labels: "{}", value: 1 }]
      - expr: count(ALERTS{alertname="AtollRowsLost",alertstate="firing"})
        eval_time: 140m
        exp_samples: []
