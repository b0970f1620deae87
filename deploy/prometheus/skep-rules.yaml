# Alerts for hosts that Prometheus scrapes as the job "skep". `skep docs monitoring-details alerts-of-prometheus` says what to do
# about each of them.
groups:
  - name: skep
    rules:
      # The leader has judged and damped each problem. The range bridges a change of leader.
      - alert: SkepProblem
        expr: >-
          max by (kind, subject, severity) (max_over_time(skep_problem_open{silenced="false"}[2m]))
        annotations:
          summary: "{{ $labels.subject }} has the problem {{ $labels.kind }}"
          description: "`skep status` shows its cause and its remedy."

      # The other alerts watch skepd itself.
      - alert: SkepdDown
        expr: up{job="skep"} == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "skepd on {{ $labels.instance }} does not answer"

      - alert: SkepNoLeader
        expr: absent(skep_raft_has_leader == 1)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The cluster has no leader: nothing can be changed or repaired"

      - alert: SkepManagerBehind
        expr: max by (node, member) (skep_raft_follower_lag_entries) > 1000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Manager {{ $labels.node }} lacks {{ $value }} entries of the log"

      - alert: SkepSlowDisk
        expr: >-
          histogram_quantile(0.9,
          sum by (instance, le) (rate(skep_raft_fsync_duration_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The disk of manager {{ $labels.instance }} takes {{ $value }} s to store a change"

      - alert: SkepDnsDown
        expr: skep_dns_up == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Tasks on {{ $labels.instance }} cannot resolve names"

      - alert: SkepdStalled
        expr: rate(skep_event_loop_delay_seconds_sum[5m]) > 0.2
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "skepd on {{ $labels.instance }} gets too little CPU time"

      - alert: SkepdBug
        expr: increase(skep_bugs_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "An operation of skepd on {{ $labels.instance }} failed because of a bug"
