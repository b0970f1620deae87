# promtool test rules skep-rules.test.yaml: which series make each alert fire after 30 minutes.
rule_files: [skep-rules.yaml]
evaluation_interval: 1m

tests:
  - name: a healthy cluster
    interval: 1m
    input_series:
      - { series: 'up{job="skep"}', values: "1x60" }
      - { series: "skep_raft_has_leader", values: "1x60" }
      - { series: "skep_raft_member_reachable", values: "1x60" }
      - { series: "skep_agent_connected", values: "1x60" }
      - { series: "skep_engine_up", values: "1x60" }
      - { series: "skep_dns_up", values: "1x60" }
      - { series: 'skep_nodes{state="down"}', values: "0x60" }
      - { series: "skep_network_programming_failures_total", values: "3x60" }
      - { series: "skep_bugs_total", values: "0x60" }
      - { series: "skep_route_failing", values: "0x60" }
      - { series: "skep_route_certificate_expiry_timestamp_seconds", values: "0x5 7776000x55" }
      - { series: "skep_route_certificate_expiring", values: "0x60" }
    promql_expr_test:
      - { eval_time: 30m, expr: ALERTS, exp_samples: [] }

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

  - name: SkepManagerUnreachable
    interval: 1m
    input_series:
      - {
          series: 'skep_raft_member_reachable{instance="a", node="b", member="1.2"}',
          values: "0x60",
        }
    promql_expr_test:
      - eval_time: 30m
        expr: ALERTS{alertname="SkepManagerUnreachable", alertstate="firing"}
        exp_samples:
          - labels: ALERTS{alertname="SkepManagerUnreachable", alertstate="firing", node="b", member="1.2", severity="warning"}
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

  - name: SkepNodeDown
    interval: 1m
    input_series:
      - { series: 'skep_nodes{instance="a", state="down"}', values: "1x60" }
      - { series: 'skep_nodes{instance="a", state="ready"}', values: "2x60" }
    promql_expr_test:
      - eval_time: 30m
        expr: ALERTS{alertname="SkepNodeDown", alertstate="firing"}
        exp_samples:
          - labels: ALERTS{alertname="SkepNodeDown", alertstate="firing", severity="warning"}
            value: 1

  - name: SkepHostDisconnected
    interval: 1m
    input_series:
      - { series: 'skep_agent_connected{instance="a"}', values: "0x60" }
    promql_expr_test:
      - eval_time: 30m
        expr: ALERTS{alertname="SkepHostDisconnected", alertstate="firing"}
        exp_samples:
          - labels: ALERTS{alertname="SkepHostDisconnected", alertstate="firing", instance="a", severity="warning"}
            value: 1

  - name: SkepEngineDown
    interval: 1m
    input_series:
      - { series: 'skep_engine_up{instance="a"}', values: "0x60" }
    promql_expr_test:
      - eval_time: 30m
        expr: ALERTS{alertname="SkepEngineDown", alertstate="firing"}
        exp_samples:
          - labels: ALERTS{alertname="SkepEngineDown", alertstate="firing", instance="a", severity="critical"}
            value: 1

  - name: SkepTasksPending
    interval: 1m
    input_series:
      - { series: 'skep_scheduler_pending_tasks{instance="a", reason="resources"}', values: "2x60" }
      - { series: 'skep_scheduler_pending_tasks{instance="a", reason="ready"}', values: "0x60" }
    promql_expr_test:
      - eval_time: 30m
        expr: ALERTS{alertname="SkepTasksPending", alertstate="firing"}
        exp_samples:
          - labels: ALERTS{alertname="SkepTasksPending", alertstate="firing", reason="resources", severity="warning"}
            value: 1

  - name: SkepServiceIncomplete
    interval: 1m
    input_series:
      - { series: 'skep_service_tasks_desired{instance="a", service="web"}', values: "3x60" }
      - { series: 'skep_service_tasks_running{instance="a", service="web"}', values: "2x60" }
    promql_expr_test:
      - eval_time: 30m
        expr: ALERTS{alertname="SkepServiceIncomplete", alertstate="firing"}
        exp_samples:
          - labels: ALERTS{alertname="SkepServiceIncomplete", alertstate="firing", service="web", severity="warning"}
            value: 1

  - name: SkepUpdatePaused
    interval: 1m
    input_series:
      - {
          series: 'skep_service_update_state{instance="a", service="web", state="paused"}',
          values: "1x60",
        }
      - {
          series: 'skep_service_update_state{instance="a", service="api", state="completed"}',
          values: "1x60",
        }
    promql_expr_test:
      - eval_time: 30m
        expr: ALERTS{alertname="SkepUpdatePaused", alertstate="firing"}
        exp_samples:
          - labels: ALERTS{alertname="SkepUpdatePaused", alertstate="firing", service="web", severity="warning"}
            value: 1

  - name: SkepRouteFailing
    interval: 1m
    input_series:
      - { series: 'skep_route_failing{route="a.example.com", service="web"}', values: "1x60" }
    promql_expr_test:
      - eval_time: 30m
        expr: ALERTS{alertname="SkepRouteFailing", alertstate="firing"}
        exp_samples:
          - labels: ALERTS{alertname="SkepRouteFailing", alertstate="firing", route="a.example.com", service="web", severity="critical"}
            value: 1

  - name: SkepCertificateMissing
    interval: 1m
    input_series:
      - series: 'skep_route_certificate_expiry_timestamp_seconds{name="a.example.com", source="acme"}'
        values: "0x60"
    promql_expr_test:
      - eval_time: 30m
        expr: ALERTS{alertname="SkepCertificateMissing", alertstate="firing"}
        exp_samples:
          - labels: ALERTS{alertname="SkepCertificateMissing", alertstate="firing", name="a.example.com", severity="warning"}
            value: 1

  - name: SkepCertificateExpiring
    interval: 1m
    input_series:
      - series: 'skep_route_certificate_expiring{name="a.example.com", source="acme"}'
        values: "1x60"
    promql_expr_test:
      - eval_time: 30m
        expr: ALERTS{alertname="SkepCertificateExpiring", alertstate="firing"}
        exp_samples:
          - labels: ALERTS{alertname="SkepCertificateExpiring", alertstate="firing", name="a.example.com", severity="critical"}
            value: 1

  - name: SkepBackupOverdue
    interval: 1m
    input_series:
      - { series: 'skep_backup_overdue{volume="data"}', values: "1x60" }
    promql_expr_test:
      - eval_time: 30m
        expr: ALERTS{alertname="SkepBackupOverdue", alertstate="firing"}
        exp_samples:
          - labels: ALERTS{alertname="SkepBackupOverdue", alertstate="firing", volume="data", severity="critical"}
            value: 1

  - name: SkepBackupUnusable
    interval: 1m
    input_series:
      - { series: 'skep_backup_verify_failed{volume="data"}', values: "1x60" }
    promql_expr_test:
      - eval_time: 30m
        expr: ALERTS{alertname="SkepBackupUnusable", alertstate="firing"}
        exp_samples:
          - labels: ALERTS{alertname="SkepBackupUnusable", alertstate="firing", volume="data", severity="critical"}
            value: 1

  - name: SkepNetworkFailing
    interval: 1m
    input_series:
      - { series: 'skep_network_programming_failures_total{instance="a"}', values: "0+1x60" }
    promql_expr_test:
      - eval_time: 30m
        expr: ALERTS{alertname="SkepNetworkFailing", alertstate="firing"}
        exp_samples:
          - labels: ALERTS{alertname="SkepNetworkFailing", alertstate="firing", instance="a", severity="critical"}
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
