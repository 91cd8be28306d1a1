# Alerts for sites of the session cluster kit. Each `for` duration is longer than the disruption that a deploy or
# `session-cluster patch` causes, so that these commands trigger no alerts.
groups:
- name: session-cluster
  rules:
    - alert: SessionClusterSiteDown
      # Fires if a role (such as app or redis) has no healthy host, or if no Redis accepts writes. A host that is
      # switched off has no metrics, so every host lists all of the site's roles in session_cluster_role_needed.
      expr: (max by (job, app, site, role) (session_cluster_role_needed or session_cluster_up)
        unless max by (job, app, site, role) (session_cluster_up) == 1)
        or label_replace(max by (job, app, site) (session_cluster_redis_accepts_writes) == 0, "role", "redis", "", "")
      for: 2m
      labels: {severity: critical}
      annotations:
        summary: "{{ $labels.app }} ({{ $labels.site }}) has no healthy {{ $labels.role }} host. Run session-cluster status."
    - alert: SessionClusterSiteDown
      expr: max by (job, app, site) (last_over_time(session_cluster_role_needed[15d]))
        unless max by (job, app, site) (session_cluster_role_needed)
      for: 2m
      labels: {severity: critical}
      annotations:
        summary: "No host of {{ $labels.app }} ({{ $labels.site }}) sends metrics."
    - alert: SessionClusterDegraded
      expr: session_cluster_degraded == 1
      for: 2m
      labels: {severity: warning}
      annotations:
        summary: "Visitors of {{ $labels.app }} get errors on {{ $labels.instance }}. Run session-cluster status."
    - alert: SessionClusterWarning
      expr: session_cluster_warnings > 0
      for: 5m
      labels: {severity: warning}
      annotations:
        summary: "{{ $labels.instance }} needs attention, for example for a full disk. Run session-cluster status --check."
    - alert: SessionClusterServiceDown
      expr: session_cluster_up == 0
      for: 5m
      labels: {severity: warning}
      annotations:
        summary: "The {{ $labels.role }} service of {{ $labels.app }} on {{ $labels.instance }} is not healthy."
    - alert: SessionClusterServerOutOfRotation
      expr: session_cluster_servers_in_rotation < session_cluster_servers
      for: 45m
      labels: {severity: warning}
      annotations:
        summary: "{{ $labels.instance }} sends no visitors to a server of {{ $labels.app }}. Complete the deploy or the patch."
    - alert: SessionClusterCertificateExpires
      expr: session_cluster_certificate_expiry_timestamp_seconds - time() < 7 * 86400
      for: 15m
      labels: {severity: warning}
      annotations:
        summary: "The {{ $labels.role }} certificate of {{ $labels.app }} on {{ $labels.instance }} ends within a week."
    - alert: SessionClusterRedisMemoryLow
      expr: session_cluster_redis_memory_bytes / (session_cluster_redis_memory_limit_bytes > 0) > 0.9
      for: 5m
      labels: {severity: warning}
      annotations:
        summary: "Redis on {{ $labels.instance }} will soon evict sessions. Raise redis_memory_percent, or add memory."
    - alert: SessionClusterRedisEvicting
      expr: session_cluster_redis_evicting == 1
      for: 1m
      labels: {severity: warning}
      annotations:
        summary: "Redis on {{ $labels.instance }} evicts sessions, which logs visitors out. Raise redis_memory_percent, or add memory, and deploy."
    - alert: SessionClusterReplicaMissing
      expr: session_cluster_redis_replicas < session_cluster_redis_replicas_expected
      for: 10m
      labels: {severity: warning}
      annotations:
        summary: "The Redis primary on {{ $labels.instance }} lacks a replica."
    - alert: SessionClusterBackupOverdue
      expr: time() - max by (job, app, site) (session_cluster_backup_timestamp_seconds)
        > max by (job, app, site) (session_cluster_backup_max_age_seconds > 0)
      for: 15m
      labels: {severity: warning}
      annotations:
        summary: "{{ $labels.app }} has no backup within backup_max_hours."
    - alert: SessionClusterBackupFailed
      expr: max by (job, app, site) (session_cluster_backup_failed) == 1
      for: 1m
      labels: {severity: warning}
      annotations:
        summary: "The last backup of {{ $labels.app }} failed. session-cluster status has the reason."
    - alert: SessionClusterDrift
      expr: session_cluster_drift == 1
      for: 30m
      labels: {severity: warning}
      annotations:
        summary: "{{ $labels.instance }} differs from the last deploy of {{ $labels.app }}. Run session-cluster status."
    - alert: SessionClusterMetricsStale
      expr: time() - last_over_time(session_cluster_written_timestamp_seconds[1d]) > 300
      for: 5m
      labels: {severity: warning}
      annotations:
        summary: "{{ $labels.instance }} has sent no new metrics of {{ $labels.app }}. The host, its timer or node_exporter is down."
