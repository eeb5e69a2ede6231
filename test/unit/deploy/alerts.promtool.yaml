# Cases for `promtool test rules`. metrics.test.ts runs them where promtool is installed.
rule_files: [../../../deploy/prometheus/alerts.yaml]
evaluation_interval: 30s
tests:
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
  - name: a move that stands still raises an alert, although one node has not heard of it
    interval: 1m
    input_series:
      - { series: 'atoll_partitions_moving{instance="a"}', values: 5x40 }
      - { series: 'atoll_move_since_step_seconds{instance="a"}', values: 0+60x40 }
      - { series: 'atoll_partitions_moving{instance="b"}', values: 0x40 }
      - { series: 'atoll_move_since_step_seconds{instance="b"}', values: 0x40 }
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 29m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 32m
        exp_samples: [{ labels: '{alertname="AtollMoveStalled"}', value: 1 }]
