# promtool test rules edgereel.rules.days.test.yaml
#
# These tests span days. They are separate so that the rules can be evaluated less often.

rule_files: [edgereel.rules.yaml]
evaluation_interval: 1h

tests:
  - name: a drill fails until it is repeated, one schedule stops, and one was never set up
    interval: 1h
    input_series:
      - {series: 'edgereel_backup_last_drill_seconds{cluster="fails", node="a"}', values: '1 1 7200 7200 14400x48'}
      - {series: 'edgereel_backup_last_passed_drill_seconds{cluster="fails", node="a"}', values: '1x3 14400x48'}
      - {series: 'edgereel_backup_last_drill_seconds{cluster="fails", node="b"}', values: '0x52'}
      - {series: 'edgereel_backup_last_passed_drill_seconds{cluster="fails", node="b"}', values: '0x52'}
      - {series: 'edgereel_backup_last_drill_seconds{cluster="stops", node="a"}', values: '1x52'}
      - {series: 'edgereel_backup_last_passed_drill_seconds{cluster="stops", node="a"}', values: '1x52'}
      - {series: 'edgereel_backup_last_drill_seconds{cluster="never", node="a"}', values: '0x52'}
      - {series: 'edgereel_backup_last_passed_drill_seconds{cluster="never", node="a"}', values: '0x52'}
      - {series: 'edgereel_backup_history_complete{cluster="fails", node="a", shard="1"}', values: '0x6 1x45'}
      - {series: 'edgereel_backup_history_complete{cluster="never", node="a", shard="1"}', values: '0x52'}
    promql_expr_test:
      - {eval_time: 1h, expr: 'ALERTS{alertname=~"EdgereelDrill.*|EdgereelBackupIncomplete", alertstate="firing"}'}
      - eval_time: 3h
        expr: 'ALERTS{alertname=~"EdgereelDrill.*|EdgereelBackupIncomplete", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelDrillFailed", alertstate="firing", cluster="fails", severity="page"}', value: 1}
      - {eval_time: 23h, expr: 'ALERTS{alertname=~"EdgereelDrill.*|EdgereelBackupIncomplete", alertstate="firing"}'}
      - eval_time: 52h
        expr: 'ALERTS{alertname=~"EdgereelDrill.*|EdgereelBackupIncomplete", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="EdgereelDrillStale", alertstate="firing", cluster="stops", severity="ticket"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelDrillNeverRun", alertstate="firing", cluster="never", severity="ticket"}', value: 1}
          - {labels: 'ALERTS{alertname="EdgereelBackupIncomplete", alertstate="firing", cluster="never", severity="ticket"}', value: 1}
