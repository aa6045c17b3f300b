# Alert rules for Prometheus: add this file to `rule_files`, and each gateway's /metrics to a job named `spalla`.
groups:
  - name: spalla
    rules:
      - alert: SpallaGatewayDown
        expr: up{job="spalla"} == 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: 'The gateway {{ $labels.instance }} does not answer. Its devices have no connection.' }
      - alert: SpallaNoLeader
        expr: sum(spalla_is_leader) < 1
        for: 30s
        labels: { severity: critical }
        annotations: { summary: 'The mesh has no leader. Sites decide about doors with their last data, and flows of the mesh wait. Check `spalla mesh status`.' }
      - alert: SpallaSeriousProblem
        expr: max by (kind) (spalla_problems{severity="serious"}) > 0
        for: 5m
        labels: { severity: critical }
        annotations: { summary: 'The mesh has a problem of the kind {{ $labels.kind }}. `spalla status` names the place and the next step.' }
      - alert: SpallaOpeningUnknown
        expr: increase(spalla_opening_unknown_total[10m]) > 0
        labels: { severity: warning }
        annotations: { summary: 'A door did not report whether it has opened. Check its device.' }
      - alert: SpallaDoorsSlow
        expr: histogram_quantile(0.95, sum by (instance, le) (rate(spalla_command_start_seconds_bucket[5m]))) > 1
        for: 5m
        labels: { severity: warning }
        annotations: { summary: 'The gateway {{ $labels.instance }} sends device commands more than a second after the decision.' }
      - alert: SpallaDiskLow
        expr: spalla_disk_free_bytes / spalla_disk_size_bytes < 0.1
        for: 10m
        labels: { severity: warning }
        annotations: { summary: 'Less than a tenth of the disk of {{ $labels.instance }} is free. Below a twentieth, it deletes traces of flows.' }
      - alert: SpallaFlowsFail
        expr: sum(increase(spalla_instances_faulted_total[1h])) / sum(increase(spalla_instances_started_total[1h])) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations: { summary: 'More than a tenth of the flows ended with an error in the last hour. See `spalla instance list --status faulted`.' }
      - alert: SpallaFeedStopped
        expr: max(spalla_feeds_stopped) > 0
        labels: { severity: critical }
        annotations: { summary: 'A feed can no longer be read: people who leave may keep their access. See `spalla connection list`.' }
      - alert: SpallaLoginRefused
        expr: max(spalla_logins_refused) > 0
        labels: { severity: warning }
        annotations: { summary: 'Another system refuses the login of its connection. See `spalla connection list`.' }
      - alert: SpallaSecretEnds
        expr: max(spalla_secrets_ending) > 0
        labels: { severity: info }
        annotations: { summary: 'The secret of a connection ends within 30 days. See `spalla connection list`.' }
      - alert: SpallaCloudDisconnected
        expr: spalla_cloud_connected == 0
        for: 15m
        labels: { severity: info }
        annotations: { summary: 'The gateway {{ $labels.instance }} has no connection to the control plane. The building keeps working.' }
      - alert: SpallaWrongPasswords
        expr: rate(spalla_bad_credentials_total[5m]) > 1
        for: 5m
        labels: { severity: warning }
        annotations: { summary: 'Somebody tries passwords at the device listener of {{ $labels.instance }}, or a device has an old one.' }
