# promtool test rules edgereel.rules.test.yaml
#
# Each test mixes healthy and faulty nodes, shards or games, and evaluates the rules before
# and after an alert should fire.

rule_files: [edgereel.rules.yaml]
evaluation_interval: 1m

tests:
  - name: a cluster that is well has no alert
    interval: 30s
    input_series:
      - {series: 'up{job="edgereel", instance="a", cluster="prod", node="a"}', values: '1x240'}
      - {series: 'up{job="edgereel", instance="b", cluster="prod", node="b"}', values: '1x240'}
      - {series: 'up{job="edgereel", instance="c", cluster="prod", node="c"}', values: '1x240'}
      - {series: 'edgereel_build_info{job="edgereel", instance="a", cluster="prod", node="a"}', values: '1x240'}
      - {series: 'edgereel_build_info{job="edgereel", instance="b", cluster="prod", node="b"}', values: '1x240'}
      - {series: 'edgereel_build_info{job="edgereel", instance="c", cluster="prod", node="c"}', values: '1x240'}
      - {series: 'process_start_time_seconds{job="edgereel", instance="a", cluster="prod", node="a"}', values: '0x100 3000x140'}
      - {series: 'edgereel_shard_sequence{job="edgereel", instance="a", cluster="prod", node="a", shard="1"}', values: '0+3000x240'}
      - {series: 'edgereel_shard_sequence{job="edgereel", instance="b", cluster="prod", node="b", shard="1"}', values: '0+3000x240'}
      - {series: 'edgereel_shard_sequence{job="edgereel", instance="c", cluster="prod", node="c", shard="1"}', values: '0+2990x240'}
      - {series: 'edgereel_shard_voters{job="edgereel", instance="a", cluster="prod", node="a", shard="1"}', values: '3x240'}
      - {series: 'edgereel_shard_leads{job="edgereel", instance="a", cluster="prod", node="a", shard="1"}', values: '1x150 0x90'}
      - {series: 'edgereel_shard_leads{job="edgereel", instance="b", cluster="prod", node="b", shard="1"}', values: '0x150 1x90'}
      - {series: 'edgereel_shard_failure_tolerance{job="edgereel", instance="a", cluster="prod", node="a", shard="1"}', values: '1x150 stale'}
      - {series: 'edgereel_shard_failure_tolerance{job="edgereel", instance="b", cluster="prod", node="b", shard="1"}', values: '_x152 1x88'}
      - {series: 'edgereel_replica_differs{job="edgereel", instance="a", cluster="prod", node="a", shard="1"}', values: '0x240'}
      - {series: 'edgereel_steps_total{job="edgereel", instance="a", cluster="prod", node="a", game="comet-spins", mode="base"}', values: '0+3000x240'}
      - {series: 'edgereel_batch_operations_sum{job="edgereel", instance="a", cluster="prod", node="a", shard="1"}', values: '0+3000x240'}
      # Players without money are no failures; half a call in a thousand is within the budget.
      - {series: 'edgereel_refusals_total{job="edgereel", instance="a", cluster="prod", node="a", code="insufficient_funds", effect="not_applied"}', values: '0+300x240'}
      - {series: 'edgereel_refusals_total{job="edgereel", instance="a", cluster="prod", node="a", code="rate_limited", effect="not_applied_retryable"}', values: '0+300x240'}
      - {series: 'edgereel_refusals_total{job="edgereel", instance="a", cluster="prod", node="a", code="not_leader", effect="not_applied_retryable"}', values: '0+1.5x240'}
      - {series: 'edgereel_clock_seconds{job="edgereel", instance="a", cluster="prod", node="a"}', values: '0.1+30x240'}
      - {series: 'edgereel_clock_seconds{job="edgereel", instance="b", cluster="prod", node="b"}', values: '0.01+30x240'}
      - {series: 'edgereel_clock_seconds{job="edgereel", instance="c", cluster="prod", node="c"}', values: '0.2+30x240'}
      - {series: 'edgereel_certificate_expiry_seconds{job="edgereel", instance="a", cluster="prod", node="a"}', values: '7776000x240'}
      - {series: 'edgereel_authority_expiry_seconds{job="edgereel", instance="a", cluster="prod", node="a"}', values: '315360000x240'}
      - {series: 'edgereel_browser_certificate_expiry_seconds{job="edgereel", instance="a", cluster="prod", node="a"}', values: '7776000x240'}
      - {series: 'edgereel_browser_certificate_life_seconds{job="edgereel", instance="a", cluster="prod", node="a"}', values: '7776000x240'}
      - {series: 'edgereel_token_expiry_seconds{job="edgereel", instance="a", cluster="prod", node="a", role="admin"}', values: '7776000x240'}
      # 400 GB, of which the ledger takes 20 GB a day.
      - {series: 'edgereel_disk_free_bytes{job="edgereel", instance="a", cluster="prod", node="a"}', values: '400000000000-7000000x240'}
      - {series: 'edgereel_fsync_seconds_bucket{job="edgereel", instance="a", cluster="prod", node="a", le="0.0128"}', values: '0+995x240'}
      - {series: 'edgereel_fsync_seconds_bucket{job="edgereel", instance="a", cluster="prod", node="a", le="+Inf"}', values: '0+1000x240'}
      - {series: 'edgereel_damaged_segments_total{job="edgereel", instance="a", cluster="prod", node="a"}', values: '0x240'}
      - {series: 'edgereel_modules{job="edgereel", instance="a", cluster="prod", node="a", state="missing"}', values: '0x240'}
    promql_expr_test:
      - {eval_time: 1h, expr: 'ALERTS'}
      - {eval_time: 1h16m, expr: 'ALERTS'} # the leader has changed
      - {eval_time: 2h, expr: 'ALERTS'}

  - name: one shard moves, and all voters of another stop
    interval: 30s
    input_series:
      - {series: 'edgereel_shard_sequence{cluster="prod", node="a", shard="1"}', values: '0+10x20 stale'}
      - {series: 'edgereel_shard_sequence{cluster="prod", node="b", shard="1"}', values: '_x20 200+10x40'}
      - {series: 'edgereel_shard_sequence{cluster="prod", node="c", shard="2"}', values: '0+10x40 stale'}
    promql_expr_test:
      - {eval_time: 19m, expr: 'ALERTS{alertname=~"EdgereelNoLeader|EdgereelReplicaBehind"}'}
      - eval_time: 25m
        expr: 'ALERTS{alertname="EdgereelNoLeader"}'
        exp_samples: [{labels: 'ALERTS{alertname="EdgereelNoLeader", alertstate="firing", cluster="prod", shard="2", severity="page"}', value: 1}]

  - name: a tenth of all calls fails from the first hour on, then none
    interval: 30s
    input_series:
      - {series: 'edgereel_batch_operations_sum{cluster="prod", shard="1"}', values: '0+3000x500'}
      - {series: 'edgereel_refusals_total{cluster="prod", code="unresolved", effect="unknown"}', values: '0x120 0+300x20 6000x360'}
      # Four failures of forty calls an hour are too few to wake anybody.
      - {series: 'edgereel_batch_operations_sum{cluster="small", shard="1"}', values: '0+0.3x500'}
      - {series: 'edgereel_refusals_total{cluster="small", code="unresolved", effect="unknown"}', values: '0+0.03x500'}
    promql_expr_test:
      - {eval_time: 1h, expr: 'ALERTS{alertname="EdgereelErrorBudgetBurns"}'}
      - eval_time: 1h10m
        expr: 'ALERTS{alertname="EdgereelErrorBudgetBurns"}'
        exp_samples: [{labels: 'ALERTS{alertname="EdgereelErrorBudgetBurns", alertstate="firing", cluster="prod", severity="page"}', value: 1}]
      - {eval_time: 2h30m, expr: 'ALERTS{alertname="EdgereelErrorBudgetBurns"}'}

  - name: nothing is answered
    interval: 30s
    input_series:
      - {series: 'edgereel_batch_operations_sum{cluster="prod", shard="1"}', values: '0+3000x120 360000x20'}
      - {series: 'edgereel_refusals_total{cluster="prod", code="unreachable", effect="not_applied_retryable"}', values: '0x120 0+3000x20'}
    promql_expr_test:
      - {eval_time: 1h, expr: 'ALERTS{alertname="EdgereelErrorBudgetBurns"}'}
      - eval_time: 1h2m
        expr: 'ALERTS{alertname="EdgereelErrorBudgetBurns"}'
        exp_samples: [{labels: 'ALERTS{alertname="EdgereelErrorBudgetBurns", alertstate="firing", cluster="prod", severity="page"}', value: 1}]

  - name: two calls in a thousand fail, in another cluster half a one
    interval: 30s
    input_series:
      - {series: 'edgereel_batch_operations_sum{cluster="prod", shard="1"}', values: '0+3000x500'}
      - {series: 'edgereel_refusals_total{cluster="prod", code="overloaded", effect="not_applied_retryable"}', values: '0+6x500'}
      - {series: 'edgereel_batch_operations_sum{cluster="well", shard="1"}', values: '0+3000x500'}
      - {series: 'edgereel_refusals_total{cluster="well", code="overloaded", effect="not_applied_retryable"}', values: '0+1.5x500'}
    promql_expr_test:
      - {eval_time: 30m, expr: 'ALERTS{alertname="EdgereelErrorBudgetLeaks", alertstate="firing"}'}
      - eval_time: 4h
        expr: 'ALERTS{alertname=~"EdgereelErrorBudget.*", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="EdgereelErrorBudgetLeaks", alertstate="firing", cluster="prod", severity="ticket"}', value: 1}]

  - name: a flood of bad tokens, and a few players over their rate
    interval: 30s
    input_series:
      - {series: 'edgereel_limited_total{cluster="prod", limit="failed_auth_per_second"}', values: '0+3000x40'}
      - {series: 'edgereel_limited_total{cluster="prod", limit="player_per_second"}', values: '0+30x40'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname="EdgereelTrafficLimited", alertstate="firing"}'}
      - eval_time: 15m
        expr: 'ALERTS{alertname="EdgereelTrafficLimited"}'
        exp_samples: [{labels: 'ALERTS{alertname="EdgereelTrafficLimited", alertstate="firing", cluster="prod", limit="failed_auth_per_second", severity="ticket"}', value: 1}]

  - name: players stay away from one cluster, another never had many
    interval: 30s
    input_series:
      - {series: 'edgereel_steps_total{cluster="prod", game="comet-spins"}', values: '0+300x160 48000x60'}
      - {series: 'edgereel_steps_total{cluster="small", game="comet-spins"}', values: '0+1x160 160x60'}
    promql_expr_test:
      - {eval_time: 1h20m, expr: 'ALERTS{alertname="EdgereelNobodyPlays"}'}
      - eval_time: 1h30m
        expr: 'ALERTS{alertname="EdgereelNobodyPlays"}'
        exp_samples: [{labels: 'ALERTS{alertname="EdgereelNobodyPlays", alertstate="firing", cluster="prod", severity="page"}', value: 1}]

  - name: shard 1 loses its leader, shard 2 is led by a node that Prometheus does not see
    interval: 15s
    input_series:
      - {series: 'edgereel_shard_sequence{cluster="prod", node="a", shard="1"}', values: '0+100x40 4000x40'}
      - {series: 'edgereel_shard_sequence{cluster="prod", node="b", shard="1"}', values: '0+100x40 4000x40'}
      - {series: 'edgereel_shard_leads{cluster="prod", node="a", shard="1"}', values: '1x40 0x40'}
      - {series: 'edgereel_shard_sequence{cluster="prod", node="a", shard="2"}', values: '0+100x80'}
      - {series: 'edgereel_shard_leads{cluster="prod", node="a", shard="2"}', values: '0x80'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="EdgereelNoLeader"}'}
      - eval_time: 12m
        expr: 'ALERTS{alertname="EdgereelNoLeader"}'
        exp_samples: [{labels: 'ALERTS{alertname="EdgereelNoLeader", alertstate="firing", cluster="prod", shard="1", severity="page"}', value: 1}]

  - name: of three voters one is lost, of five one is, and one of three differs
    interval: 30s
    input_series:
      - {series: 'edgereel_shard_voters{cluster="three", node="a", shard="1"}', values: '3x60'}
      - {series: 'edgereel_shard_failure_tolerance{cluster="three", node="a", shard="1"}', values: '1x10 0x50'}
      - {series: 'edgereel_shard_sequence{cluster="three", node="a", shard="1"}', values: '7x60'}
      - {series: 'edgereel_shard_sequence{cluster="three", node="b", shard="1"}', values: '7x60'}
      - {series: 'edgereel_shard_sequence{cluster="three", node="c", shard="1"}', values: '7x10 stale'}
      - {series: 'edgereel_shard_voters{cluster="five", node="a", shard="1"}', values: '5x60'}
      - {series: 'edgereel_shard_failure_tolerance{cluster="five", node="a", shard="1"}', values: '2x10 1x50'}
      - {series: 'edgereel_shard_sequence{cluster="five", node="a", shard="1"}', values: '7x60'}
      - {series: 'edgereel_shard_sequence{cluster="five", node="b", shard="1"}', values: '7x60'}
      - {series: 'edgereel_shard_sequence{cluster="five", node="c", shard="1"}', values: '7x60'}
      - {series: 'edgereel_shard_sequence{cluster="five", node="d", shard="1"}', values: '7x60'}
      - {series: 'edgereel_shard_sequence{cluster="five", node="e", shard="1"}', values: '7x10 stale'}
      - {series: 'edgereel_shard_voters{cluster="differs", node="a", shard="1"}', values: '3x60'}
      - {series: 'edgereel_shard_failure_tolerance{cluster="differs", node="a", shard="1"}', values: '1x10 0x50'}
      - {series: 'edgereel_shard_sequence{cluster="differs", node="a", shard="1"}', values: '7x60'}
      - {series: 'edgereel_shard_sequence{cluster="differs", node="b", shard="1"}', values: '7x60'}
      - {series: 'edgereel_shard_sequence{cluster="differs", node="c", shard="1"}', values: '7x60'}
      - {series: 'edgereel_replica_differs{cluster="differs", node="b", shard="1"}', values: '0x60'}
      - {series: 'edgereel_replica_differs{cluster="differs", node="c", shard="1"}', values: '0x10 1x50'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname=~"EdgereelQuorumAtRisk|EdgereelReplicaDiffers"}'}
      - eval_time: 20m
        expr: 'ALERTS{alertname=~"EdgereelQuorumAtRisk|EdgereelReplicaDiffers"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelQuorumAtRisk", alertstate="firing", cluster="three", shard="1", severity="page"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelQuorumAtRisk", alertstate="firing", cluster="differs", shard="1", severity="page"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelReplicaDiffers", alertstate="firing", cluster="differs", node="c", shard="1", severity="page"}', value: 1}

  - name: all replicas are up, but shard 1 has an unhealthy voter and shard 2 loses its verdict
    interval: 30s
    input_series:
      - {series: 'edgereel_shard_voters{cluster="prod", node="a", region="a", shard="1"}', values: '3x60'}
      - {series: 'edgereel_shard_sequence{cluster="prod", node="a", region="a", shard="1"}', values: '7x60'}
      - {series: 'edgereel_shard_sequence{cluster="prod", node="b", region="b", shard="1"}', values: '7x60'}
      - {series: 'edgereel_shard_sequence{cluster="prod", node="c", region="c", shard="1"}', values: '7x60'}
      - {series: 'edgereel_shard_failure_tolerance{cluster="prod", node="a", region="a", shard="1"}', values: '1x10 0x50'}
      - {series: 'edgereel_shard_voters{cluster="prod", node="a", region="a", shard="2"}', values: '3x60'}
      - {series: 'edgereel_shard_sequence{cluster="prod", node="a", region="a", shard="2"}', values: '7x60'}
      - {series: 'edgereel_shard_sequence{cluster="prod", node="b", region="b", shard="2"}', values: '7x60'}
      - {series: 'edgereel_shard_sequence{cluster="prod", node="c", region="c", shard="2"}', values: '7x60'}
      - {series: 'edgereel_shard_failure_tolerance{cluster="prod", node="a", region="a", shard="2"}', values: '1x10 stale'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname="EdgereelQuorumAtRisk"}'}
      - eval_time: 20m
        expr: 'ALERTS{alertname="EdgereelQuorumAtRisk"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelQuorumAtRisk", alertstate="firing", cluster="prod", shard="1", severity="page"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelQuorumAtRisk", alertstate="firing", cluster="prod", shard="2", severity="page"}', value: 1}

  - name: one region gains the quorum, and a cluster has only one region
    interval: 1m
    input_series:
      - {series: 'edgereel_shard_voters{cluster="prod", node="a", region="a", shard="1"}', values: '3x90'}
      - {series: 'edgereel_shard_voters{cluster="prod", node="b", region="b", shard="1"}', values: '3x90'}
      - {series: 'edgereel_shard_failure_tolerance{cluster="prod", node="a", region="a", shard="1"}', values: '1x90'}
      - {series: 'edgereel_shard_needed_regions{cluster="prod", node="a", region="a", shard="1"}', values: '0x10 1x80'}
      - {series: 'edgereel_shard_voters{cluster="local", node="a", region="a", shard="1"}', values: '3x90'}
      - {series: 'edgereel_shard_voters{cluster="local", node="b", region="a", shard="1"}', values: '3x90'}
      - {series: 'edgereel_shard_failure_tolerance{cluster="local", node="a", region="a", shard="1"}', values: '1x90'}
      - {series: 'edgereel_shard_needed_regions{cluster="local", node="a", region="a", shard="1"}', values: '1x90'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname="EdgereelRegionAtRisk"}'}
      - eval_time: 80m
        expr: 'ALERTS{alertname="EdgereelRegionAtRisk"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelRegionAtRisk", alertstate="firing", cluster="prod", severity="ticket"}', value: 1}

  - name: one link keeps losing packets, and another does so for four minutes
    interval: 30s
    input_series:
      - {series: 'edgereel_link_lossy{cluster="prod", node="a", peer="b"}', values: '0x40 1x20 0 1x30'}
      - {series: 'edgereel_link_lossy{cluster="prod", node="a", peer="c"}', values: '0x20 1x8 0x60'}
    promql_expr_test:
      - {eval_time: 16m, expr: 'ALERTS{alertname="EdgereelLinkLossy"}'}
      - eval_time: 38m
        expr: 'ALERTS{alertname="EdgereelLinkLossy"}'
        exp_samples: [{labels: 'ALERTS{alertname="EdgereelLinkLossy", alertstate="firing", cluster="prod", node="a", peer="b", severity="ticket"}', value: 1}]

  - name: one replica is a minute behind, one stands still
    interval: 30s
    input_series:
      - {series: 'edgereel_shard_sequence{cluster="prod", node="a", shard="1"}', values: '1000+100x60'}
      - {series: 'edgereel_shard_sequence{cluster="prod", node="b", shard="1"}', values: '800+100x60'}
      - {series: 'edgereel_shard_sequence{cluster="prod", node="c", shard="1"}', values: '1000+100x10 2000x50'}
    promql_expr_test:
      - {eval_time: 6m, expr: 'ALERTS{alertname="EdgereelReplicaBehind"}'}
      - eval_time: 15m
        expr: 'ALERTS{alertname="EdgereelReplicaBehind"}'
        exp_samples: [{labels: 'ALERTS{alertname="EdgereelReplicaBehind", alertstate="firing", cluster="prod", node="c", shard="1", severity="ticket"}', value: 1}]

  - name: a node stops, later a second one of three; what is no Edgereel does not matter
    interval: 30s
    input_series:
      - {series: 'up{job="edgereel", instance="a", cluster="prod", node="a"}', values: '1x120'}
      - {series: 'up{job="edgereel", instance="b", cluster="prod", node="b"}', values: '1x10 0x110'}
      - {series: 'up{job="edgereel", instance="c", cluster="prod", node="c"}', values: '1x60 0x60'}
      - {series: 'up{job="mail", instance="m"}', values: '0x120'}
      - {series: 'edgereel_build_info{job="edgereel", instance="a", cluster="prod", node="a"}', values: '1x120'}
      - {series: 'edgereel_build_info{job="edgereel", instance="b", cluster="prod", node="b"}', values: '1x10 stale'}
      - {series: 'edgereel_build_info{job="edgereel", instance="c", cluster="prod", node="c"}', values: '1x60 stale'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname=~"EdgereelNodeDown|EdgereelUnseen"}'}
      - eval_time: 20m
        expr: 'ALERTS{alertname=~"EdgereelNodeDown|EdgereelUnseen"}'
        exp_samples: [{labels: 'ALERTS{alertname="EdgereelNodeDown", alertstate="firing", job="edgereel", instance="b", cluster="prod", node="b", severity="ticket"}', value: 1}]
      - eval_time: 34m
        expr: 'ALERTS{alertname="EdgereelUnseen"}'
        exp_samples: [{labels: 'ALERTS{alertname="EdgereelUnseen", alertstate="firing", cluster="prod", severity="page"}', value: 1}]

  - name: Prometheus sees no node at all
    interval: 30s
    input_series:
      - {series: 'up{job="mail", instance="m"}', values: '1x120'}
    promql_expr_test:
      - eval_time: 10m
        expr: 'ALERTS{alertname="EdgereelUnseen"}'
        exp_samples: [{labels: 'ALERTS{alertname="EdgereelUnseen", alertstate="firing", severity="page"}', value: 1}]

  - name: a node starts again and again, another was upgraded
    interval: 30s
    input_series:
      - {series: 'edgereel_build_info{job="edgereel", instance="a"}', values: '1x60'}
      - {series: 'edgereel_build_info{job="edgereel", instance="b"}', values: '1x60'}
      - {series: 'process_start_time_seconds{job="edgereel", instance="a"}', values: '0x20 600x40'}
      - {series: 'process_start_time_seconds{job="edgereel", instance="b"}', values: '0x20 600+60x40'}
      - {series: 'process_start_time_seconds{job="mail", instance="m"}', values: '0+60x60'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="EdgereelNodeRestarts"}'}
      - eval_time: 20m
        expr: 'ALERTS{alertname="EdgereelNodeRestarts"}'
        exp_samples: [{labels: 'ALERTS{alertname="EdgereelNodeRestarts", alertstate="firing", job="edgereel", instance="b", severity="ticket"}', value: 1}]

  - name: one clock goes wrong; that of Prometheus is wrong by a minute all the time
    interval: 30s
    input_series:
      - {series: 'edgereel_clock_seconds{cluster="prod", node="a"}', values: '60.1+30x60'}
      - {series: 'edgereel_clock_seconds{cluster="prod", node="b"}', values: '60.0+30x60'}
      - {series: 'edgereel_clock_seconds{cluster="prod", node="c"}', values: '60.2+30x20 689+30x40'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="EdgereelClockOff"}'}
      - eval_time: 20m
        expr: 'ALERTS{alertname="EdgereelClockOff"}'
        exp_samples: [{labels: 'ALERTS{alertname="EdgereelClockOff", alertstate="firing", cluster="prod", node="c", severity="ticket"}', value: 1}]

  - name: the two remaining voters drift apart
    interval: 30s
    input_series:
      - {series: 'edgereel_clock_skew_seconds{cluster="prod", node="a"}', values: '1+0x20 3+0x20'}
      - {series: 'edgereel_clock_skew_seconds{cluster="prod", node="b"}', values: '1+0x20 3+0x20'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="EdgereelClocksDisagree"}'}
      - eval_time: 15m
        expr: 'ALERTS{alertname="EdgereelClocksDisagree"}'
        exp_samples: [{labels: 'ALERTS{alertname="EdgereelClocksDisagree", alertstate="firing", cluster="prod", severity="page"}', value: 1}]

  - name: certificates end in thirty days, in twenty and in one
    interval: 30s
    input_series:
      - {series: 'edgereel_certificate_expiry_seconds{node="a"}', values: '2592000x60'}
      - {series: 'edgereel_certificate_expiry_seconds{node="b"}', values: '1728000x60'}
      - {series: 'edgereel_certificate_expiry_seconds{node="c"}', values: '86400x60'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname=~"EdgereelCertificate.*", alertstate="firing"}'}
      - eval_time: 15m
        expr: 'ALERTS{alertname=~"EdgereelCertificate.*", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelCertificateEnds", alertstate="firing", node="b", severity="ticket"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelCertificateEnds", alertstate="firing", node="c", severity="ticket"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelCertificateEndsNow", alertstate="firing", node="c", severity="page"}', value: 1}

  - name: certificates for browsers, of ninety days and of six, are renewed in time, late and not at all
    interval: 1m
    input_series:
      - {series: 'edgereel_browser_certificate_expiry_seconds{node="long"}', values: '2592000x30'}
      - {series: 'edgereel_browser_certificate_life_seconds{node="long"}', values: '7776000x30'}
      - {series: 'edgereel_browser_certificate_expiry_seconds{node="late"}', values: '1728000x30'}
      - {series: 'edgereel_browser_certificate_life_seconds{node="late"}', values: '7776000x30'}
      - {series: 'edgereel_browser_certificate_expiry_seconds{node="last"}', values: '86400x30'}
      - {series: 'edgereel_browser_certificate_life_seconds{node="last"}', values: '7776000x30'}
      - {series: 'edgereel_browser_certificate_expiry_seconds{node="short"}', values: '155520x30'}
      - {series: 'edgereel_browser_certificate_life_seconds{node="short"}', values: '518400x30'}
      - {series: 'edgereel_browser_certificate_expiry_seconds{node="short-late"}', values: '86400x30'}
      - {series: 'edgereel_browser_certificate_life_seconds{node="short-late"}', values: '518400x30'}
      - {series: 'edgereel_browser_certificate_expiry_seconds{node="short-last"}', values: '43200x30'}
      - {series: 'edgereel_browser_certificate_life_seconds{node="short-last"}', values: '518400x30'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname=~"EdgereelBrowserCertificate.*", alertstate="firing"}'}
      - eval_time: 15m
        expr: 'ALERTS{alertname=~"EdgereelBrowserCertificate.*", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelBrowserCertificateEnds", alertstate="firing", node="late", severity="ticket"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelBrowserCertificateEnds", alertstate="firing", node="last", severity="ticket"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelBrowserCertificateEnds", alertstate="firing", node="short-late", severity="ticket"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelBrowserCertificateEnds", alertstate="firing", node="short-last", severity="ticket"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelBrowserCertificateEndsNow", alertstate="firing", node="last", severity="page"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelBrowserCertificateEndsNow", alertstate="firing", node="short-last", severity="page"}', value: 1}

  - name: authorities end in a hundred days, in eighty and in six, and one node has the next one already
    interval: 1m
    input_series:
      - {series: 'edgereel_authority_expiry_seconds{cluster="well", node="a"}', values: '8640000x30'}
      - {series: 'edgereel_authority_expiry_seconds{cluster="late", node="a"}', values: '6912000x30'}
      - {series: 'edgereel_authority_expiry_seconds{cluster="late", node="b"}', values: '6912000x30'}
      - {series: 'edgereel_authority_expiry_seconds{cluster="last", node="a"}', values: '518400x30'}
      - {series: 'edgereel_authority_expiry_seconds{cluster="last", node="b"}', values: '315360000x30'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname=~"EdgereelAuthority.*", alertstate="firing"}'}
      - eval_time: 15m
        expr: 'ALERTS{alertname=~"EdgereelAuthority.*", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelAuthorityEnds", alertstate="firing", cluster="late", severity="ticket"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelAuthorityEnds", alertstate="firing", cluster="last", severity="ticket"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelAuthorityEndsNow", alertstate="firing", cluster="last", severity="page"}', value: 1}

  - name: tokens end, one is replaced while a node is cut off, one is revoked, and one has ended
    interval: 1m
    input_series:
      - {series: 'edgereel_token_expiry_seconds{cluster="prod", node="a", role="studio"}', values: '1296000x30'}
      - {series: 'edgereel_token_expiry_seconds{cluster="prod", node="a", role="operator"}', values: '1123200x30'}
      - {series: 'edgereel_token_expiry_seconds{cluster="prod", node="a", role="auditor"}', values: '86400x19 stale'}
      - {series: 'edgereel_token_expiry_seconds{cluster="prod", node="a", role="admin"}', values: '86400x19 7776000x10'}
      - {series: 'edgereel_token_expiry_seconds{cluster="prod", node="b", role="admin"}', values: '86400x30'}
      - {series: 'edgereel_token_expiry_seconds{cluster="over", node="a", role="operator"}', values: '1x30'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname=~"EdgereelToken.*", alertstate="firing"}'}
      - eval_time: 15m
        expr: 'ALERTS{alertname=~"EdgereelToken.*", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelTokenEnds", alertstate="firing", cluster="prod", role="operator", severity="ticket"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelTokenEnds", alertstate="firing", cluster="over", role="operator", severity="ticket"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelTokenEndsNow", alertstate="firing", cluster="over", role="operator", severity="page"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelTokenEnds", alertstate="firing", cluster="prod", role="auditor", severity="ticket"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelTokenEnds", alertstate="firing", cluster="prod", role="admin", severity="ticket"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelTokenEndsNow", alertstate="firing", cluster="prod", role="admin", severity="page"}', value: 1}
      - eval_time: 25m
        expr: 'ALERTS{alertname=~"EdgereelToken.*", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelTokenEnds", alertstate="firing", cluster="prod", role="operator", severity="ticket"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelTokenEnds", alertstate="firing", cluster="over", role="operator", severity="ticket"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelTokenEndsNow", alertstate="firing", cluster="over", role="operator", severity="page"}', value: 1}

  - name: a log blocks, a log drops lines, a certificate is renewed in two steps, and one stays invalid
    interval: 1m
    input_series:
      - {series: 'edgereel_outside_failing{node="blocked", what="log"}', values: '0x3 1x7'}
      - {series: 'edgereel_log_dropped_lines_total{node="slow"}', values: '0x3 10+10x7'}
      - {series: 'edgereel_file_unusable{node="renewed", setting="browser"}', values: '_x3 1 stale'}
      - {series: 'edgereel_file_unusable{node="invalid", setting="browser"}', values: '_x3 1x7'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname=~"EdgereelLogBlocked|EdgereelFileUnusable", alertstate="firing"}'}
      - eval_time: 9m
        expr: 'ALERTS{alertname=~"EdgereelLogBlocked|EdgereelFileUnusable", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelLogBlocked", alertstate="firing", node="blocked", what="log", severity="ticket"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelLogBlocked", alertstate="firing", node="slow", severity="ticket"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelFileUnusable", alertstate="firing", node="invalid", setting="browser", severity="ticket"}', value: 1}

  - name: a key provider fails once, one of two is down, and the only one is down
    interval: 1m
    input_series:
      - {series: 'edgereel_key_provider_up{node="blink", provider="transit"}', values: '1x5 0 1x4'}
      - {series: 'edgereel_key_provider_up{node="two", provider="age"}', values: '1x10'}
      - {series: 'edgereel_key_provider_up{node="two", provider="transit"}', values: '1x3 0x7'}
      - {series: 'edgereel_key_provider_up{node="one", provider="transit"}', values: '1x3 0x7'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname=~"EdgereelKeyProviderDown|EdgereelKeysLocked", alertstate="firing"}'}
      - eval_time: 6m
        expr: 'ALERTS{alertname=~"EdgereelKeyProviderDown|EdgereelKeysLocked", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelKeyProviderDown", alertstate="firing", node="two", provider="transit", severity="ticket"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelKeyProviderDown", alertstate="firing", node="one", provider="transit", severity="ticket"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelKeysLocked", alertstate="firing", node="one", severity="page"}', value: 1}

  - name: disks fill in a month, in four days and in two hours, one is full, and a new one takes its first copy
    interval: 5m
    input_series:
      - {series: 'edgereel_disk_free_bytes{node="month"}', values: '400000000000-46000000x90'}
      - {series: 'edgereel_disk_free_bytes{node="days"}', values: '400000000000-340000000x90'}
      - {series: 'edgereel_disk_free_bytes{node="hours"}', values: '400000000000-3400000000x90'}
      - {series: 'edgereel_disk_free_bytes{node="full"}', values: '900000000x90'}
      - {series: 'edgereel_disk_free_bytes{node="new"}', values: '_x80 400000000000-30000000000x10'}
    promql_expr_test:
      - {eval_time: 4m, expr: 'ALERTS{alertname=~"EdgereelDiskFull|EdgereelDiskFills", alertstate="firing"}'}
      - eval_time: 7h
        expr: 'ALERTS{alertname=~"EdgereelDiskFull|EdgereelDiskFills", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelDiskFull", alertstate="firing", node="full", severity="page"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelDiskFull", alertstate="firing", node="hours", severity="page"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelDiskFills", alertstate="firing", node="full", severity="ticket"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelDiskFills", alertstate="firing", node="hours", severity="ticket"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelDiskFills", alertstate="firing", node="days", severity="ticket"}', value: 1}

  - name: a disk that is fast and one that stalls now and then
    interval: 30s
    input_series:
      - {series: 'edgereel_fsync_seconds_bucket{node="a", le="0.0128"}', values: '0+995x60'}
      - {series: 'edgereel_fsync_seconds_bucket{node="a", le="0.8192"}', values: '0+1000x60'}
      - {series: 'edgereel_fsync_seconds_bucket{node="a", le="+Inf"}', values: '0+1000x60'}
      - {series: 'edgereel_fsync_seconds_bucket{node="b", le="0.0128"}', values: '0+900x60'}
      - {series: 'edgereel_fsync_seconds_bucket{node="b", le="0.8192"}', values: '0+1000x60'}
      - {series: 'edgereel_fsync_seconds_bucket{node="b", le="+Inf"}', values: '0+1000x60'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname="EdgereelDiskStalls", alertstate="firing"}'}
      - eval_time: 15m
        expr: 'ALERTS{alertname="EdgereelDiskStalls", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="EdgereelDiskStalls", alertstate="firing", node="b", severity="ticket"}', value: 1}]

  - name: history that is lost, being fetched, and not being fetched
    interval: 1m
    input_series:
      - {series: 'edgereel_journal_missing_operations{cluster="prod", node="a", shard="1"}', values: '4096x60'}
      - {series: 'edgereel_journal_lost_operations{cluster="prod", node="a", shard="1"}', values: '4096x60'}
      - {series: 'edgereel_journal_missing_operations{cluster="prod", node="a", shard="2"}', values: '409600-4096x60'}
      - {series: 'edgereel_journal_lost_operations{cluster="prod", node="a", shard="2"}', values: '0x60'}
      - {series: 'edgereel_journal_missing_operations{cluster="prod", node="a", shard="3"}', values: '4096x60'}
      - {series: 'edgereel_journal_lost_operations{cluster="prod", node="a", shard="3"}', values: '0x60'}
    promql_expr_test:
      - {eval_time: 4m, expr: 'ALERTS{alertname=~"EdgereelHistory.*", alertstate="firing"}'}
      - eval_time: 40m
        expr: 'ALERTS{alertname=~"EdgereelHistory.*"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelHistoryLost", alertstate="firing", cluster="prod", shard="1", severity="ticket"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelHistoryFetchStalled", alertstate="firing", cluster="prod", node="a", shard="3", severity="ticket"}', value: 1}

  - name: a key file that is fetched soon, and one that nobody has
    interval: 1m
    input_series:
      - {series: 'edgereel_key_files_failing{node="a", shard="1"}', values: '1x2 0x10'}
      - {series: 'edgereel_key_files_failing{node="b", shard="1"}', values: '1x12'}
    promql_expr_test:
      - {eval_time: 4m, expr: 'ALERTS{alertname="EdgereelKeyFilesFailing", alertstate="firing"}'}
      - eval_time: 6m
        expr: 'ALERTS{alertname="EdgereelKeyFilesFailing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelKeyFilesFailing", alertstate="firing", node="b", severity="page", shard="1"}', value: 1}

  - name: pruning that waits for a restart, and pruning that stays held back
    interval: 5m
    input_series:
      - {series: 'edgereel_pruning_failing{cluster="prod", node="a", shard="1", step="agree"}', values: '1x12 0x70'}
      - {series: 'edgereel_pruning_failing{cluster="prod", node="b", shard="2", step="delete"}', values: '1x82'}
    promql_expr_test:
      - {eval_time: 5h, expr: 'ALERTS{alertname="EdgereelPruningFailing", alertstate="firing"}'}
      - eval_time: 6h10m
        expr: 'ALERTS{alertname="EdgereelPruningFailing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelPruningFailing", alertstate="firing", cluster="prod", severity="ticket", shard="2"}', value: 1}

  - name: an archive that fails briefly, and one that stays away
    interval: 1m
    input_series:
      - {series: 'edgereel_archive_failing{node="a"}', values: '1x5 0x30'}
      - {series: 'edgereel_archive_failing{node="b"}', values: '1x35'}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="EdgereelArchiveFailing", alertstate="firing"}'}
      - eval_time: 11m
        expr: 'ALERTS{alertname="EdgereelArchiveFailing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelArchiveFailing", alertstate="firing", node="b", severity="ticket"}', value: 1}

  - name: a Merkle tree that waits briefly, and one that cannot grow
    interval: 1m
    input_series:
      - {series: 'edgereel_merkle_tree_failing{node="a",shard="1"}', values: '1x5 0x30'}
      - {series: 'edgereel_merkle_tree_failing{node="a",shard="2"}', values: '1x35'}
    promql_expr_test:
      - {eval_time: 14m, expr: 'ALERTS{alertname="EdgereelProofsUnavailable", alertstate="firing"}'}
      - eval_time: 16m
        expr: 'ALERTS{alertname="EdgereelProofsUnavailable"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelProofsUnavailable", alertstate="firing", node="a", shard="2", severity="ticket"}', value: 1}

  - name: a disk changes what is on it
    interval: 30s
    input_series:
      - {series: 'edgereel_damaged_segments_total{node="a"}', values: '0x60'}
      - {series: 'edgereel_damaged_segments_total{node="b"}', values: '0x20 1x40'}
      - {series: 'edgereel_damaged_blobs_total{node="c"}', values: '0x20 1x40'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="EdgereelDiskDamages"}'}
      - eval_time: 15m
        expr: 'ALERTS{alertname="EdgereelDiskDamages"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelDiskDamages", alertstate="firing", node="b", severity="ticket"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelDiskDamages", alertstate="firing", node="c", severity="ticket"}', value: 1}

  - name: counters of games that are new, that grow, and that are old
    interval: 5m
    input_series:
      - {series: 'edgereel_live_alarms_total{cluster="prod", node="a", game="new"}', values: '_x80 1x20'}
      - {series: 'edgereel_live_alarms_total{cluster="prod", node="a", game="grows"}', values: '1x80 2x20'}
      - {series: 'edgereel_live_alarms_total{cluster="prod", node="a", game="old"}', values: '1x100'}
      - {series: 'edgereel_canary_rollbacks_total{cluster="prod", node="a", game="new"}', values: '_x80 1x20'}
      - {series: 'edgereel_canary_rollbacks_total{cluster="prod", node="a", game="grows"}', values: '1x80 2x20'}
      - {series: 'edgereel_canary_rollbacks_total{cluster="prod", node="a", game="old"}', values: '1x100'}
      - {series: 'edgereel_incidents_total{cluster="prod", node="a", game="new"}', values: '_x80 1x20'}
      - {series: 'edgereel_incidents_total{cluster="prod", node="a", game="grows"}', values: '1x80 2x20'}
      - {series: 'edgereel_incidents_total{cluster="prod", node="a", game="old"}', values: '1x100'}
    promql_expr_test:
      - {eval_time: 6h30m, expr: 'ALERTS{alertname=~"EdgereelGameReturnsWrong|EdgereelCanaryTakenBack|EdgereelGameFails"}'}
      - eval_time: 7h
        expr: 'ALERTS{alertname=~"EdgereelGameReturnsWrong|EdgereelCanaryTakenBack|EdgereelGameFails"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelGameReturnsWrong", alertstate="firing", cluster="prod", game="new", severity="page"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelGameReturnsWrong", alertstate="firing", cluster="prod", game="grows", severity="page"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelCanaryTakenBack", alertstate="firing", cluster="prod", game="new", severity="ticket"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelCanaryTakenBack", alertstate="firing", cluster="prod", game="grows", severity="ticket"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelGameFails", alertstate="firing", cluster="prod", game="new", severity="ticket"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelGameFails", alertstate="firing", cluster="prod", game="grows", severity="ticket"}', value: 1}

  - name: a node lacks a game
    interval: 30s
    input_series:
      - {series: 'edgereel_modules{node="a", state="missing"}', values: '0x60'}
      - {series: 'edgereel_modules{node="a", state="loaded"}', values: '7x60'}
      - {series: 'edgereel_modules{node="b", state="missing"}', values: '1x60'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname="EdgereelGameMissing", alertstate="firing"}'}
      - eval_time: 15m
        expr: 'ALERTS{alertname="EdgereelGameMissing"}'
        exp_samples: [{labels: 'ALERTS{alertname="EdgereelGameMissing", alertstate="firing", node="b", state="missing", severity="ticket"}', value: 1}]

  - name: one voter's load balancer dies, and another voter is unreachable only during its restart
    interval: 1m
    input_series:
      - {series: 'edgereel_peer_address_failures_total{cluster="prod", node="eu", peer="ap"}', values: '1+40x10 401x10'}
      - {series: 'edgereel_peer_address_failures_total{cluster="prod", node="us", peer="ap"}', values: '1+40x10 401x10'}
      - {series: 'edgereel_peer_address_failures_total{cluster="prod", node="eu", peer="us"}', values: '1 3x20'}
    promql_expr_test:
      - {eval_time: 4m, expr: 'ALERTS{alertname="EdgereelNodeUnreachable", alertstate="firing"}'}
      - eval_time: 8m
        expr: 'ALERTS{alertname="EdgereelNodeUnreachable", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelNodeUnreachable", alertstate="firing", cluster="prod", peer="ap", severity="ticket"}', value: 1}
      - {eval_time: 15m, expr: 'ALERTS{alertname="EdgereelNodeUnreachable", alertstate="firing"}'}

  - name: one shard's backup stops for a while, one never starts, and one voter cannot reach the target
    interval: 1m
    input_series:
      - {series: 'edgereel_backup_restore_point_seconds{cluster="current", node="a", shard="1"}', values: '1+60x40'}
      - {series: 'edgereel_backup_restore_point_seconds{cluster="current", node="b", shard="1"}', values: '0x40'}
      - {series: 'edgereel_backup_failing{cluster="current", node="a", shard="1"}', values: '1x5 0x35'}
      - {series: 'edgereel_backup_failing{cluster="current", node="b", shard="1"}', values: '1x40'}
      - {series: 'edgereel_backup_restore_point_seconds{cluster="stops", node="a", shard="0"}', values: '1+60x40'}
      - {series: 'edgereel_backup_restore_point_seconds{cluster="stops", node="a", shard="1"}', values: '1x24 1500+60x15'}
      - {series: 'edgereel_backup_restore_point_seconds{cluster="never", node="a", shard="0"}', values: '1+60x40'}
      - {series: 'edgereel_backup_restore_point_seconds{cluster="never", node="a", shard="1"}', values: '0x40'}
      # Another host's own directory has only the other shard.
      - {series: 'edgereel_backup_restore_point_seconds{cluster="never", node="b", shard="0"}', values: '0x40'}
      - {series: 'edgereel_backup_restore_point_seconds{cluster="never", node="b", shard="1"}', values: '1+60x40'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname=~"EdgereelBackup.*", alertstate="firing"}'}
      - eval_time: 10m
        expr: 'ALERTS{alertname=~"EdgereelBackup.*", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelBackupStale", alertstate="firing", cluster="stops", severity="page"}', value: 1}
      - eval_time: 35m
        expr: 'ALERTS{alertname=~"EdgereelBackup.*", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelBackupMissing", alertstate="firing", cluster="never", severity="page"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelBackupFailing", alertstate="firing", cluster="current", node="b", severity="ticket"}', value: 1}

  - name: an undeclared successor is later declared a takeover
    interval: 1m
    input_series:
      - {series: 'edgereel_backup_undeclared_successors{cluster="old", node="a"}', values: '1x5 0x5'}
      - {series: 'edgereel_backup_cluster_replaced{cluster="old", node="a"}', values: '0x5 1x5'}
    promql_expr_test:
      - {eval_time: 4m, expr: 'ALERTS{alertname="EdgereelClusterReplaced"}'}
      - {eval_time: 9m, expr: 'ALERTS{alertname="EdgereelUndeclaredSuccessor"}'}
      - eval_time: 4m
        expr: 'ALERTS{cluster="old", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelUndeclaredSuccessor", alertstate="firing", cluster="old", severity="ticket"}', value: 1}
      - eval_time: 9m
        expr: 'ALERTS{cluster="old", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelClusterReplaced", alertstate="firing", cluster="old", severity="page"}', value: 1}

  - name: a sink falls behind, and then the last analytics instance stops
    interval: 1m
    input_series:
      - {series: 'edgereel_analytics_lag_seconds{cluster="prod", instance="a", sink="redis", shard="1"}', values: '0+60x30'}
      - {series: 'edgereel_analytics_lag_seconds{cluster="prod", instance="a", sink="parquet", shard="1"}', values: '0+60x30'}
      - {series: 'edgereel_analytics_lag_seconds{cluster="prod", instance="b", sink="parquet", shard="1"}', values: '300x30'}
      - {series: 'up{job="edgereel-analytics", cluster="prod", instance="a"}', values: '1x30 0x15'}
      - {series: 'up{job="edgereel-analytics", cluster="prod", instance="c"}', values: '0x45'}
    promql_expr_test:
      - {eval_time: 15m, expr: 'ALERTS{alertname=~"EdgereelAnalytics.*", alertstate="firing"}'}
      - eval_time: 25m
        expr: 'ALERTS{alertname=~"EdgereelAnalytics.*", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelAnalyticsLagging", alertstate="firing", cluster="prod", sink="redis", severity="ticket"}', value: 1}
      - eval_time: 40m
        expr: 'ALERTS{alertname=~"EdgereelAnalytics.*", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelAnalyticsDown", alertstate="firing", cluster="prod", severity="ticket"}', value: 1}

  - name: a stream is lost three times, and a webhook has a dead letter
    interval: 1m
    input_series:
      - {series: 'edgereel_analytics_repeats_total{cluster="prod", sink="redis", shard="1"}', values: '0x10 1x10 2x10 3x10'}
      - {series: 'edgereel_analytics_dead_letters{cluster="prod", sink="webhook/acme", shard="2"}', values: '0x30 1x15'}
    promql_expr_test:
      - {eval_time: 30m, expr: 'ALERTS{alertname=~"EdgereelAnalytics.*", alertstate="firing"}'}
      - eval_time: 40m
        expr: 'ALERTS{alertname=~"EdgereelAnalytics.*", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelAnalyticsRepeating", alertstate="firing", cluster="prod", sink="redis", severity="ticket"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelAnalyticsDeadLetters", alertstate="firing", cluster="prod", sink="webhook/acme", severity="ticket"}', value: 1}

  - name: a filling state budget names its operator once
    interval: 1m
    input_series:
      - {series: 'edgereel_state_budget_used_ratio{cluster="prod", node="a", shard="1", operator="acme"}', values: '0.6x20'}
      - {series: 'edgereel_state_budget_used_ratio{cluster="prod", node="b", shard="2", operator="acme"}', values: '0.7x20'}
      - {series: 'edgereel_state_budget_used_ratio{cluster="prod", node="a", shard="1", operator="nova"}', values: '0.4x20'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname="EdgereelStateBudgetFills", alertstate="firing"}'}
      - eval_time: 15m
        expr: 'ALERTS{alertname="EdgereelStateBudgetFills"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelStateBudgetFills", alertstate="firing", cluster="prod", operator="acme", severity="ticket"}', value: 1}

  - name: an RTP alarm fires once for all nodes, until it is cleared
    interval: 5m
    input_series:
      - {series: 'edgereel_rtp_alarm{cluster="prod", node="a", game="g", version="1.0.0", mode="base", kind="overpays"}', values: '1x100 stale'}
      - {series: 'edgereel_mode_suspended{cluster="prod", node="a", game="g", version="1.0.0", mode="base"}', values: '1x100 stale'}
      - {series: 'edgereel_mode_suspended{cluster="prod", node="b", game="g", version="1.0.0", mode="base"}', values: '1x100 stale'}
    promql_expr_test:
      - eval_time: 8h
        expr: 'ALERTS{alertname=~"EdgereelGameReturnsWrong|EdgereelModeSuspended"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelGameReturnsWrong", alertstate="firing", cluster="prod", game="g", severity="page"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelModeSuspended", alertstate="firing", cluster="prod", game="g", version="1.0.0", mode="base", severity="page"}', value: 1}
      - {eval_time: 9h, expr: 'ALERTS{alertname=~"EdgereelGameReturnsWrong|EdgereelModeSuspended"}'}

  - name: a casino's wallet that fails pages, but refusals and a short outage do not
    interval: 1m
    input_series:
      - {series: 'edgereel_seamless_calls_total{cluster="prod", node="a", operator="acme", call="bet", result="ok"}', values: '0+100x10 1000x20'}
      - {series: 'edgereel_seamless_calls_total{cluster="prod", node="a", operator="acme", call="bet", result="failed"}', values: '0+1x10 70+60x20'}
      - {series: 'edgereel_seamless_calls_total{cluster="prod", node="a", operator="nova", call="bet", result="refused"}', values: '0+100x30'}
      - {series: 'edgereel_seamless_calls_total{cluster="prod", node="a", operator="nova", call="bet", result="failed"}', values: '0x3 200x27'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="EdgereelCasinoWalletFails", alertstate="firing"}'}
      - eval_time: 20m
        expr: 'ALERTS{alertname="EdgereelCasinoWalletFails"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelCasinoWalletFails", alertstate="firing", cluster="prod", operator="acme", severity="page"}', value: 1}

  - name: a held outbox pages once, and then a voter without settings does
    interval: 1m
    input_series:
      - {series: 'edgereel_seamless_outbox_held{cluster="prod", node="a", operator="acme"}', values: '1x20 0x20'}
      - {series: 'edgereel_seamless_outbox_held{cluster="prod", node="b", operator="acme"}', values: '1x20 0x20'}
      - {series: 'edgereel_seamless_wallet_configured{cluster="prod", node="a", operator="acme"}', values: '0x20 1x20'}
      - {series: 'edgereel_seamless_wallet_configured{cluster="prod", node="b", operator="acme"}', values: '0x32 1x8'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname=~"EdgereelOutboxHeld|EdgereelCasinoWalletNotConfigured", alertstate="firing"}'}
      - eval_time: 18m
        expr: 'ALERTS{alertname=~"EdgereelOutboxHeld|EdgereelCasinoWalletNotConfigured"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelOutboxHeld", alertstate="firing", cluster="prod", operator="acme", severity="page"}', value: 1}
      - eval_time: 30m
        expr: 'ALERTS{alertname=~"EdgereelOutboxHeld|EdgereelCasinoWalletNotConfigured"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelCasinoWalletNotConfigured", alertstate="firing", cluster="prod", node="b", operator="acme", severity="page"}', value: 1}
      - {eval_time: 35m, expr: 'ALERTS{alertname=~"EdgereelOutboxHeld|EdgereelCasinoWalletNotConfigured"}'}

  - name: old and refused outbox items alert, but unmatched cancellations do not
    interval: 1m
    input_series:
      - {series: 'edgereel_outbox_oldest_seconds{cluster="prod", node="a", shard="1", operator="acme", kind="win", status="pending"}', values: '0+60x15 stale'}
      - {series: 'edgereel_outbox_oldest_seconds{cluster="prod", node="a", shard="1", operator="nova", kind="cancel", status="unmatched"}', values: '3600+60x20'}
      - {series: 'edgereel_outbox_items{cluster="prod", node="a", shard="1", operator="nova", kind="cancel", status="unmatched"}', values: '3x20'}
      - {series: 'edgereel_outbox_items{cluster="prod", node="a", shard="1", operator="acme", kind="win", status="refused"}', values: '1x15 stale'}
      - {series: 'edgereel_outbox_items{cluster="prod", node="b", shard="2", operator="acme", kind="bet", status="in_doubt"}', values: '2x15 stale'}
    promql_expr_test:
      - {eval_time: 4m, expr: 'ALERTS{alertname=~"EdgereelOutboxStuck|EdgereelOutboxNeedsStaff", alertstate="firing"}'}
      - eval_time: 10m
        expr: 'ALERTS{alertname=~"EdgereelOutboxStuck|EdgereelOutboxNeedsStaff"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelOutboxStuck", alertstate="firing", cluster="prod", operator="acme", severity="page"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelOutboxNeedsStaff", alertstate="firing", cluster="prod", operator="acme", status="refused", severity="ticket"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelOutboxNeedsStaff", alertstate="firing", cluster="prod", operator="acme", status="in_doubt", severity="ticket"}', value: 1}
      - {eval_time: 18m, expr: 'ALERTS{alertname=~"EdgereelOutboxStuck|EdgereelOutboxNeedsStaff"}'}

  - name: a waiting winner, frozen pots and held pools alert, but a failover does not
    interval: 1m
    input_series:
      - {series: 'edgereel_jackpot_claim_wait_seconds{cluster="prod", node="a", shard="1"}', values: '3x5 60+60x14 0x5'}
      - {series: 'edgereel_jackpot_age_seconds{cluster="prod", node="a"}', values: '12x5 60+60x14 4x5'}
      - {series: 'edgereel_jackpots_held{cluster="prod", node="a", operator="acme"}', values: '1x20 0x5'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname=~"EdgereelJackpotWinnerWaiting|EdgereelJackpotFrozen|EdgereelJackpotsHeld", alertstate="firing"}'}
      - eval_time: 18m
        expr: 'ALERTS{alertname=~"EdgereelJackpotWinnerWaiting|EdgereelJackpotFrozen|EdgereelJackpotsHeld"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelJackpotWinnerWaiting", alertstate="firing", cluster="prod", severity="page"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelJackpotFrozen", alertstate="firing", cluster="prod", severity="ticket"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelJackpotsHeld", alertstate="firing", cluster="prod", operator="acme", severity="ticket"}', value: 1}
      - {eval_time: 24m, expr: 'ALERTS{alertname=~"EdgereelJackpotWinnerWaiting|EdgereelJackpotFrozen|EdgereelJackpotsHeld"}'}

  - name: an area plays without the registry
    interval: 1m
    input_series:
      - {series: 'edgereel_registry_has_leader{cluster="prod", region="eu-west", node="a"}', values: '1x20'}
      - {series: 'edgereel_shard_has_leader{cluster="prod", region="eu-west", node="a", shard="1"}', values: '1x20'}
      - {series: 'edgereel_registry_has_leader{cluster="prod", region="ap-south", node="b"}', values: '1x4 0x15'}
      - {series: 'edgereel_shard_has_leader{cluster="prod", region="ap-south", node="b", shard="2"}', values: '1x20'}
      # This voter is alone, which other alerts report.
      - {series: 'edgereel_registry_has_leader{cluster="prod", region="us-east", node="c"}', values: '0x20'}
      - {series: 'edgereel_shard_has_leader{cluster="prod", region="us-east", node="c", shard="3"}', values: '0x20'}
    promql_expr_test:
      - {eval_time: 6m, expr: 'ALERTS{alertname="EdgereelCutOffFromRegistry", alertstate="firing"}'}
      - eval_time: 8m
        expr: 'count by (alertname, region) (ALERTS{alertname="EdgereelCutOffFromRegistry", alertstate="firing"})'
        exp_samples: [{labels: '{alertname="EdgereelCutOffFromRegistry", region="ap-south"}', value: 1}]
