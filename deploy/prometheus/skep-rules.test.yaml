# promtool test rules skep-rules.test.yaml: which series make each alert fire after 30 minutes.
rule_files: [skep-rules.yaml]
evaluation_interval: 1m

tests:
  - name: a healthy cluster
    interval: 1m
    input_series:
      - { series: 'up{job="skep"}', values: "1x60" }
      - { series: "skep_raft_has_leader", values: "1x60" }
      - { series: "skep_dns_up", values: "1x60" }
      - { series: "skep_bugs_total", values: "0x60" }
    promql_expr_test:
      - { eval_time: 30m, expr: ALERTS, exp_samples: [] }

  - name: SkepProblem, through a change of leader and until it is silenced
    interval: 1m
    input_series:
      - series: 'skep_problem_open{instance="a", kind="node.down", subject="c", severity="critical", silenced="false"}'
        values: "1x9 stale"
      - series: 'skep_problem_open{instance="b", kind="node.down", subject="c", severity="critical", silenced="false"}'
        values: "_x11 1x19 stale"
      - series: 'skep_problem_open{instance="b", kind="node.down", subject="c", severity="critical", silenced="true"}'
        values: "_x31 1x29"
    promql_expr_test:
      # It has fired at each of the 31 evaluations.
      - eval_time: 30m
        expr: count_over_time(ALERTS{alertname="SkepProblem"}[1h])
        exp_samples:
          - labels: '{alertname="SkepProblem", alertstate="firing", kind="node.down", subject="c", severity="critical"}'
            value: 31
      - { eval_time: 33m, expr: 'ALERTS{alertname="SkepProblem"}', exp_samples: [] }

  - name: SkepdDown
    interval: 1m
    input_series:
      - { series: 'up{job="skep", instance="a"}', values: "0x60" }
    promql_expr_test:
      - eval_time: 30m
        expr: ALERTS{alertname="SkepdDown", alertstate="firing"}
        exp_samples:
          - labels: ALERTS{alertname="SkepdDown", alertstate="firing", instance="a", job="skep", severity="critical"}
            value: 1

  - name: SkepNoLeader
    interval: 1m
    input_series:
      - { series: 'skep_raft_has_leader{instance="a"}', values: "0x60" }
    promql_expr_test:
      - eval_time: 30m
        expr: ALERTS{alertname="SkepNoLeader", alertstate="firing"}
        exp_samples:
          - labels: ALERTS{alertname="SkepNoLeader", alertstate="firing", severity="critical"}
            value: 1

  - name: SkepManagerBehind
    interval: 1m
    input_series:
      - {
          series: 'skep_raft_follower_lag_entries{instance="a", node="b", member="1.2"}',
          values: "1001x60",
        }
    promql_expr_test:
      - eval_time: 30m
        expr: ALERTS{alertname="SkepManagerBehind", alertstate="firing"}
        exp_samples:
          - labels: ALERTS{alertname="SkepManagerBehind", alertstate="firing", node="b", member="1.2", severity="warning"}
            value: 1

  - name: SkepSlowDisk
    interval: 1m
    input_series:
      - {
          series: 'skep_raft_fsync_duration_seconds_bucket{instance="a", le="0.1"}',
          values: "0x60",
        }
      - {
          series: 'skep_raft_fsync_duration_seconds_bucket{instance="a", le="0.25"}',
          values: "0+9x60",
        }
      - {
          series: 'skep_raft_fsync_duration_seconds_bucket{instance="a", le="+Inf"}',
          values: "0+9x60",
        }
    promql_expr_test:
      - eval_time: 30m
        expr: ALERTS{alertname="SkepSlowDisk", alertstate="firing"}
        exp_samples:
          - labels: ALERTS{alertname="SkepSlowDisk", alertstate="firing", instance="a", severity="warning"}
            value: 1

  - name: SkepDnsDown
    interval: 1m
    input_series:
      - { series: 'skep_dns_up{instance="a"}', values: "0x60" }
    promql_expr_test:
      - eval_time: 30m
        expr: ALERTS{alertname="SkepDnsDown", alertstate="firing"}
        exp_samples:
          - labels: ALERTS{alertname="SkepDnsDown", alertstate="firing", instance="a", severity="critical"}
            value: 1

  - name: SkepdStalled
    interval: 1m
    input_series:
      - { series: 'skep_event_loop_delay_seconds_sum{instance="a"}', values: "0+15x60" }
    promql_expr_test:
      - eval_time: 30m
        expr: ALERTS{alertname="SkepdStalled", alertstate="firing"}
        exp_samples:
          - labels: ALERTS{alertname="SkepdStalled", alertstate="firing", instance="a", severity="warning"}
            value: 1

  - name: SkepdBug
    interval: 1m
    input_series:
      - { series: 'skep_bugs_total{instance="a"}', values: "0x5 1x55" }
    promql_expr_test:
      - eval_time: 30m
        expr: ALERTS{alertname="SkepdBug", alertstate="firing"}
        exp_samples:
          - labels: ALERTS{alertname="SkepdBug", alertstate="firing", instance="a", severity="warning"}
            value: 1
