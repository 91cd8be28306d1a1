# promtool's tests of the alert SiteDown. Each value lasts a minute.
rule_files: [/etc/prometheus/rules.yml]
tests:
  - name: staging is up, and production is down
    interval: 1m
    input_series:
      - {series: 'session_cluster_up{app="shop", site="staging", role="lb"}', values: 1x10}
      - {series: 'session_cluster_up{app="shop", site="production", role="lb"}', values: "0x10"}
    promql_expr_test:
      - expr: count by (site) (ALERTS{alertname="SessionClusterSiteDown"})
        eval_time: 9m
        exp_samples: [{labels: '{site="production"}', value: 1}]
  - name: the app server has been off for three hours
    interval: 1m
    input_series:
      - {series: 'session_cluster_role_needed{app="shop", site="production", role="app"}', values: 1x200}
      - {series: 'session_cluster_up{app="shop", site="production", role="app"}', values: 1x10}
    promql_expr_test:
      - expr: count by (site) (ALERTS{alertname="SessionClusterSiteDown"})
        eval_time: 190m
        exp_samples: [{labels: '{site="production"}', value: 1}]
  - name: all hosts have been off for three hours
    interval: 1m
    input_series:
      - {series: 'session_cluster_role_needed{app="shop", site="production", role="app"}', values: 1x10}
      - {series: 'session_cluster_up{app="shop", site="production", role="app"}', values: 1x10}
    promql_expr_test:
      - expr: count by (site) (ALERTS{alertname="SessionClusterSiteDown"})
        eval_time: 190m
        exp_samples: [{labels: '{site="production"}', value: 1}]
  - name: a swap to sticky ends the role redis
    interval: 1m
    input_series:
      - {series: 'session_cluster_role_needed{app="shop", site="production", role="app"}', values: 1x30}
      - {series: 'session_cluster_up{app="shop", site="production", role="app"}', values: 1x30}
      - {series: 'session_cluster_role_needed{app="shop", site="production", role="redis"}', values: 1x10}
      - {series: 'session_cluster_up{app="shop", site="production", role="redis"}', values: 1x10}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SessionClusterSiteDown"}', eval_time: 25m, exp_samples: []}
