# promtool test rules edgereel.rules.kubernetes.test.yaml
#
# In these tests, pods come and go, and most of the time Prometheus scrapes only one region.

rule_files: [edgereel.rules.yaml]
evaluation_interval: 1m
group_eval_order: [edgereel-players, edgereel-shards, edgereel-nodes]

tests:
  - name: an idle region leads shard 1, follows shard 2 until it loses its leader, and gives shard 3 away
    interval: 30s
    input_series:
      - {series: 'up{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1"}', values: '1x40'}
      - {series: 'edgereel_build_info{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1"}', values: '1x40'}
      - {series: 'edgereel_members{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", state="alive"}', values: '5x40'}
      - {series: 'edgereel_shard_sequence{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", shard="1"}', values: '7x40'}
      - {series: 'edgereel_shard_voters{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", shard="1"}', values: '3x40'}
      - {series: 'edgereel_shard_has_leader{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", shard="1"}', values: '1x40'}
      - {series: 'edgereel_shard_leads{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", shard="1"}', values: '1x40'}
      - {series: 'edgereel_shard_failure_tolerance{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", shard="1"}', values: '1x40'}
      - {series: 'edgereel_shard_sequence{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", shard="2"}', values: '7x40'}
      - {series: 'edgereel_shard_voters{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", shard="2"}', values: '3x40'}
      - {series: 'edgereel_shard_has_leader{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", shard="2"}', values: '1x30 0x9'}
      - {series: 'edgereel_shard_sequence{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", shard="3"}', values: '7x10 stale'}
      - {series: 'edgereel_shard_voters{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", shard="3"}', values: '3x10 stale'}
      - {series: 'edgereel_shard_has_leader{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", shard="3"}', values: '1x10 stale'}
    promql_expr_test:
      - {eval_time: 15m, expr: 'count_over_time(ALERTS[1h])'}
      - eval_time: 18m
        expr: 'ALERTS'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelNoLeader", alertstate="firing", cluster="prod", shard="2", severity="page"}', value: 1}

  - name: one of three voters stops in another region
    interval: 30s
    input_series:
      - {series: 'up{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1"}', values: '1x40'}
      - {series: 'edgereel_build_info{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1"}', values: '1x40'}
      - {series: 'edgereel_members{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", state="alive"}', values: '5x40'}
      - {series: 'edgereel_shard_failure_tolerance{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", shard="1"}', values: '1x9 0x30'}
      - {series: 'edgereel_shard_voter_healthy{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", shard="1", voter="us-1"}', values: '1x9 0x30'}
    promql_expr_test:
      - {eval_time: 4m, expr: 'ALERTS{alertname="EdgereelVoterUnhealthy"}'}
      - eval_time: 16m
        expr: 'ALERTS'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelQuorumAtRisk", alertstate="firing", cluster="prod", shard="1", severity="page"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelVoterUnhealthy", alertstate="firing", cluster="prod", node="us-1", severity="page"}', value: 1}

  - name: one Prometheus scrapes all regions, and one voter keeps crashing, one is replaced and one is removed
    interval: 30s
    input_series:
      - {series: 'up{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1"}', values: '1x40'}
      - {series: 'edgereel_build_info{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1"}', values: '1x40'}
      - {series: 'up{job="edgereel", instance="us-1", cluster="prod", region="us", node="us-1"}', values: '1x40'}
      - {series: 'edgereel_build_info{job="edgereel", instance="us-1", cluster="prod", region="us", node="us-1"}', values: '1x40'}
      - {series: 'edgereel_shard_voter_healthy{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", shard="1", voter="eu-2"}', values: '1x9 0x5 1 1 0x3 stale'}
      - {series: 'edgereel_shard_voter_healthy{job="edgereel", instance="us-1", cluster="prod", region="us", node="us-1", shard="1", voter="eu-2"}', values: '_x22 0 0 1 1 0x7 1 1 0x4'}
      - {series: 'edgereel_shard_voter_healthy{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", shard="2", voter="us-2"}', values: '1x9 0x7 1x22'}
      - {series: 'edgereel_shard_voter_healthy{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", shard="2", voter="ap-1"}', values: '1x9 0x7 stale'}
    promql_expr_test:
      - eval_time: 15m
        expr: 'ALERTS'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelVoterUnhealthy", alertstate="firing", cluster="prod", node="eu-2", severity="page"}', value: 1}
      - eval_time: 20m
        expr: 'ALERTS'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelVoterUnhealthy", alertstate="firing", cluster="prod", node="eu-2", severity="page"}', value: 1}
      - {eval_time: 20m, expr: 'count_over_time(ALERTS{alertstate="firing", node!="eu-2"}[1h])'}

  - name: one Prometheus scrapes all regions but not the edges, and all voters of shard 2 stop
    interval: 30s
    input_series:
      - {series: 'up{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1"}', values: '1x40'}
      - {series: 'edgereel_build_info{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1"}', values: '1x40'}
      - {series: 'edgereel_members{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", state="alive"}', values: '5x40'}
      - {series: 'edgereel_shard_sequence{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", shard="1"}', values: '7x40'}
      - {series: 'edgereel_shard_voters{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", shard="1"}', values: '3x40'}
      - {series: 'edgereel_shard_has_leader{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", shard="1"}', values: '1x40'}
      - {series: 'edgereel_shard_leads{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", shard="1"}', values: '1x40'}
      - {series: 'edgereel_shard_failure_tolerance{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", shard="1"}', values: '1x40'}
      - {series: 'up{job="edgereel", instance="us-1", cluster="prod", region="us", node="us-1"}', values: '1x10 stale'}
      - {series: 'edgereel_build_info{job="edgereel", instance="us-1", cluster="prod", region="us", node="us-1"}', values: '1x10 stale'}
      - {series: 'edgereel_shard_sequence{job="edgereel", instance="us-1", cluster="prod", region="us", node="us-1", shard="2"}', values: '7x10 stale'}
    promql_expr_test:
      - eval_time: 9m
        expr: 'ALERTS'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelNoLeader", alertstate="firing", cluster="prod", shard="2", severity="page"}', value: 1}

  - name: replacing a region's only pod takes four minutes, and later it stays down
    interval: 30s
    input_series:
      - {series: 'up{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1"}', values: '1x9 stale _x3 0x3 1x11 0x20'}
      - {series: 'edgereel_build_info{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1"}', values: '1x9 stale _x7 1x11 stale'}
    promql_expr_test:
      - {eval_time: 15m, expr: 'count_over_time(ALERTS{alertstate="firing"}[3h])'}
      - eval_time: 22m
        expr: 'ALERTS'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelUnseen", alertstate="firing", cluster="prod", severity="page"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelNodeDown", alertstate="firing", job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", severity="ticket"}', value: 1}

  - name: two pods get new addresses, where one crashes and the other leaves its old target behind
    interval: 30s
    input_series:
      - {series: 'up{job="edgereel", instance="ap-1", cluster="prod", region="ap", node="ap-1"}', values: '1x40'}
      - {series: 'edgereel_build_info{job="edgereel", instance="ap-1", cluster="prod", region="ap", node="ap-1"}', values: '1x40'}
      - {series: 'up{job="edgereel", instance="old-1", cluster="prod", region="eu", node="eu-1"}', values: '1x9 stale'}
      - {series: 'edgereel_build_info{job="edgereel", instance="old-1", cluster="prod", region="eu", node="eu-1"}', values: '1x9 stale'}
      - {series: 'up{job="edgereel", instance="new-1", cluster="prod", region="eu", node="eu-1"}', values: '_x12 0x28'}
      - {series: 'up{job="edgereel", instance="old-2", cluster="prod", region="us", node="us-1"}', values: '1x9 0x30'}
      - {series: 'edgereel_build_info{job="edgereel", instance="old-2", cluster="prod", region="us", node="us-1"}', values: '1x9 stale'}
      - {series: 'up{job="edgereel", instance="new-2", cluster="prod", region="us", node="us-1"}', values: '_x12 1x28'}
      - {series: 'edgereel_build_info{job="edgereel", instance="new-2", cluster="prod", region="us", node="us-1"}', values: '_x12 1x28'}
      - {series: 'up{job="hosts", instance="h", cluster="prod", node="eu-1"}', values: '0x40'}
    promql_expr_test:
      - eval_time: 12m
        expr: 'ALERTS'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelNodeDown", alertstate="firing", job="edgereel", instance="new-1", cluster="prod", region="eu", node="eu-1", severity="ticket"}', value: 1}

  - name: targets have no labels of their own
    interval: 30s
    input_series:
      - {series: 'up{job="slots", instance="a"}', values: '1x40'}
      - {series: 'edgereel_build_info{job="slots", instance="a", cluster="prod", node="a"}', values: '1x40'}
      - {series: 'up{job="slots", instance="b"}', values: '1x9 0x30'}
      - {series: 'edgereel_build_info{job="slots", instance="b", cluster="prod", node="b"}', values: '1x9 stale'}
    promql_expr_test:
      - eval_time: 12m
        expr: 'ALERTS'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelNodeDown", alertstate="firing", job="slots", instance="b", severity="ticket"}', value: 1}

  - name: an edge that is half of its region never starts
    interval: 30s
    input_series:
      - {series: 'up{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1"}', values: '1x40'}
      - {series: 'edgereel_build_info{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1"}', values: '1x40'}
      - {series: 'edgereel_members{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", state="alive"}', values: '5x40'}
      - {series: 'up{job="edgereel", instance="eu-2", cluster="prod", region="eu", node="eu-2", component="edge"}', values: '0x40'}
    promql_expr_test:
      - eval_time: 10m
        expr: 'ALERTS'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelNodeDown", alertstate="firing", job="edgereel", instance="eu-2", cluster="prod", region="eu", node="eu-2", component="edge", severity="ticket"}', value: 1}

  - name: the autoscaler starts one edge five times, and another edge crashes as often
    interval: 30s
    input_series:
      - {series: 'up{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1"}', values: '1x40'}
      - {series: 'edgereel_build_info{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1"}', values: '1x40'}
      - {series: 'edgereel_members{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", state="alive"}', values: '5x40'}
      - {series: 'up{job="edgereel", instance="eu-2", cluster="prod", region="eu", node="eu-2", component="edge"}', values: '1x5 stale _ 1x5 stale _ 1x5 stale _ 1x5 stale _ 1x8'}
      - {series: 'edgereel_build_info{job="edgereel", instance="eu-2", cluster="prod", region="eu", node="eu-2", component="edge"}', values: '1x5 stale _ 1x5 stale _ 1x5 stale _ 1x5 stale _ 1x8'}
      - {series: 'process_start_time_seconds{job="edgereel", instance="eu-2", cluster="prod", region="eu", node="eu-2", component="edge"}', values: '0x5 stale _ 240x5 stale _ 480x5 stale _ 720x5 stale _ 960x8'}
      - {series: 'up{job="edgereel", instance="eu-3", cluster="prod", region="eu", node="eu-3", component="edge"}', values: '1x40'}
      - {series: 'edgereel_build_info{job="edgereel", instance="eu-3", cluster="prod", region="eu", node="eu-3", component="edge"}', values: '1x40'}
      - {series: 'process_start_time_seconds{job="edgereel", instance="eu-3", cluster="prod", region="eu", node="eu-3", component="edge"}', values: '0x7 240x7 480x7 720x7 960x8'}
    promql_expr_test:
      - eval_time: 19m
        expr: 'ALERTS'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelNodeRestarts", alertstate="firing", job="edgereel", instance="eu-3", cluster="prod", region="eu", node="eu-3", component="edge", severity="ticket"}', value: 1}

  - name: an edge downloads games and is scaled down
    interval: 30s
    input_series:
      - {series: 'up{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1"}', values: '1x140'}
      - {series: 'edgereel_build_info{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1"}', values: '1x140'}
      - {series: 'edgereel_members{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", state="alive"}', values: '5x140'}
      - {series: 'up{job="edgereel", instance="eu-2", cluster="prod", region="eu", node="eu-2", component="edge"}', values: '1x40 stale'}
      - {series: 'edgereel_build_info{job="edgereel", instance="eu-2", cluster="prod", region="eu", node="eu-2", component="edge"}', values: '1x40 stale'}
      - {series: 'edgereel_disk_free_bytes{job="edgereel", instance="eu-2", cluster="prod", region="eu", node="eu-2", component="edge"}', values: '4000000000-10000000x40 stale'}
    promql_expr_test:
      - {eval_time: 70m, expr: 'count_over_time(ALERTS[3h])'}

  - name: leadership leaves a region while play continues, and later play stops
    interval: 30s
    input_series:
      - {series: 'up{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1"}', values: '1x80'}
      - {series: 'edgereel_build_info{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1"}', values: '1x80'}
      - {series: 'edgereel_members{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", state="alive"}', values: '5x80'}
      - {series: 'edgereel_steps_total{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1"}', values: '0+3000x30 90000x49'}
      - {series: 'edgereel_shard_leads{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", shard="1"}', values: '1x30 0x49'}
      - {series: 'edgereel_shard_has_leader{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", shard="1"}', values: '1x80'}
      - {series: 'edgereel_shard_sequence{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", shard="1"}', values: '0+3000x60 180000x19'}
    promql_expr_test:
      - {eval_time: 30m, expr: 'count_over_time(ALERTS{alertstate="firing"}[3h])'}
      - eval_time: 39m
        expr: 'ALERTS'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelNobodyPlays", alertstate="firing", cluster="prod", severity="page"}', value: 1}

  - name: a region that leads nothing fails a few of its calls, and later many
    interval: 30s
    input_series:
      - {series: 'up{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1"}', values: '1x60'}
      - {series: 'edgereel_build_info{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1"}', values: '1x60'}
      - {series: 'edgereel_members{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", state="alive"}', values: '5x60'}
      - {series: 'edgereel_calls_total{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1"}', values: '0+30000x60'}
      - {series: 'edgereel_refusals_total{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", code="unreachable", effect="not_applied_retryable"}', values: '0+3x40 3120+3000x19'}
    promql_expr_test:
      - {eval_time: 20m, expr: 'count_over_time(ALERTS{alertstate="firing"}[3h])'}
      - eval_time: 29m
        expr: 'ALERTS{alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelErrorBudgetBurns", alertstate="firing", cluster="prod", severity="page"}', value: 1}

  - name: a region learns that one region holds a quorum, and one of its two clocks is wrong
    interval: 30s
    input_series:
      - {series: 'up{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1"}', values: '1x130'}
      - {series: 'edgereel_build_info{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1"}', values: '1x130'}
      - {series: 'edgereel_members{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", state="alive"}', values: '5x130'}
      - {series: 'edgereel_shard_failure_tolerance{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", shard="1"}', values: '1x130'}
      - {series: 'edgereel_shard_needed_regions{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1", shard="1"}', values: '1x130'}
      - {series: 'edgereel_clock_seconds{job="edgereel", instance="eu-1", cluster="prod", region="eu", node="eu-1"}', values: '0+30x130'}
      - {series: 'edgereel_clock_seconds{job="edgereel", instance="eu-2", cluster="prod", region="eu", node="eu-2", component="edge"}', values: '1.5+30x130'}
    promql_expr_test:
      - eval_time: 63m
        expr: 'ALERTS'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelRegionAtRisk", alertstate="firing", cluster="prod", severity="ticket"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelClockOff", alertstate="firing", job="edgereel", instance="eu-2", cluster="prod", region="eu", node="eu-2", component="edge", severity="ticket"}', value: 1}

  - name: a cluster has only one region, and its edges are not scraped
    interval: 30s
    input_series:
      - {series: 'edgereel_members{cluster="prod", region="eu", node="a", state="alive"}', values: '5x10'}
      - {series: 'edgereel_build_info{cluster="prod", region="eu", node="a"}', values: '1x10'}
      - {series: 'edgereel_shard_voters{cluster="prod", region="eu", node="a", shard="1"}', values: '3x10'}
      - {series: 'edgereel_build_info{cluster="prod", region="eu", node="b"}', values: '1x10'}
      - {series: 'edgereel_shard_voters{cluster="prod", region="eu", node="b", shard="1"}', values: '3x10'}
      - {series: 'edgereel_build_info{cluster="prod", region="eu", node="c"}', values: '1x10'}
      - {series: 'edgereel_shard_voters{cluster="prod", region="eu", node="c", shard="1"}', values: '3x10'}
    promql_expr_test:
      - {eval_time: 3m, expr: 'edgereel:regional'}
