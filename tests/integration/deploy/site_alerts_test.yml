# For `promtool test rules`: the alerts on sites. Each fires for west, and for no other site.
rule_files: [../../../deploy/prometheus/alerts.yml]
evaluation_interval: 1m
tests:
  - name: no node reaches west; one reaches north; south has an alert of its own
    interval: 1m
    input_series:
      - {series: 'henge_site_connected{instance="a", site="west"}', values: "1x5 0x20"}
      - {series: 'henge_site_connected{instance="b", site="west"}', values: "1x5 0x20"}
      - {series: 'henge_site_behind{instance="a", site="west"}', values: "0x25"}
      - {series: 'henge_site_connected{instance="a", site="north"}', values: "0x25"}
      - {series: 'henge_site_connected{instance="b", site="north"}', values: "1x25"}
      - {series: 'henge_site_connected{instance="a", site="south"}', values: "0x25"}
      - {series: 'henge_site_behind{instance="a", site="south"}', values: "1x25"}
    alert_rule_test:
      - {eval_time: 8m, alertname: HengeSiteAway, exp_alerts: []}
      - eval_time: 15m
        alertname: HengeSiteAway
        exp_alerts:
          - exp_labels: {severity: page, site: west}
            exp_annotations:
              summary: "No node reaches the site west. Writes for it wait, and so do dead records of shared buckets and `expired` events."
              runbook: docs/reference/runbooks.md#hengesiteaway
  - name: west falls behind; north is away, and south keeps up
    interval: 1m
    input_series:
      - {series: 'henge_site_lag_seconds{instance="a", site="west"}', values: "0+30x25"}
      - {series: 'henge_site_lag_seconds{instance="b", site="west"}', values: "0x25"}
      - {series: 'henge_site_connected{instance="a", site="west"}', values: "1x25"}
      - {series: 'henge_site_lag_seconds{instance="a", site="north"}', values: "0+60x25"}
      - {series: 'henge_site_connected{instance="a", site="north"}', values: "0x25"}
      - {series: 'henge_site_lag_seconds{instance="a", site="south"}', values: "1x25"}
      - {series: 'henge_site_connected{instance="a", site="south"}', values: "1x25"}
    alert_rule_test:
      - {eval_time: 8m, alertname: HengeSiteLags, exp_alerts: []}
      - eval_time: 20m
        alertname: HengeSiteLags
        exp_alerts:
          - exp_labels: {severity: page, site: west}
            exp_annotations:
              summary: "The site west is in reach, but lacks writes that are over a minute old. A loss of this site would take them."
              runbook: docs/reference/runbooks.md#hengesitelags
  - name: west returns from old disks
    interval: 1m
    input_series:
      - {series: 'henge_site_behind{instance="a", site="west"}', values: "0x5 1x5"}
      - {series: 'henge_site_behind{instance="a", site="north"}', values: "0x10"}
    alert_rule_test:
      - {eval_time: 4m, alertname: HengeSiteBehind, exp_alerts: []}
      - eval_time: 7m
        alertname: HengeSiteBehind
        exp_alerts:
          - exp_labels: {severity: page, site: west}
            exp_annotations:
              summary: "The site west runs on old disks, and its links have stopped. It must be removed and added again."
              runbook: docs/reference/runbooks.md#hengesitebehind
  - name: the clock of west is off by more than a second
    interval: 1m
    input_series:
      - {series: 'henge_site_clock_offset_milliseconds{instance="a", site="west"}', values: "1500x25"}
      - {series: 'henge_site_clock_offset_milliseconds{instance="a", site="north"}', values: "900x25"}
    alert_rule_test:
      - {eval_time: 5m, alertname: HengeSiteClockOff, exp_alerts: []}
      - eval_time: 15m
        alertname: HengeSiteClockOff
        exp_alerts:
          - exp_labels: {severity: ticket, site: west}
            exp_annotations:
              summary: "The clock of the site west differs from ours by over a second. The wrong one of two writes may win."
              runbook: docs/reference/runbooks.md#hengesiteclockoff
  - name: a check ships to west; that for north was long ago
    interval: 1m
    input_series:
      - {series: 'henge_site_check_shipped_total{instance="a", site="west"}', values: "0x70 2x10"}
      - {series: 'henge_site_check_shipped_total{instance="a", site="north"}', values: "0 5x80"}
    alert_rule_test:
      - {eval_time: 68m, alertname: HengeSitesDiffered, exp_alerts: []}
      - eval_time: 75m
        alertname: HengeSitesDiffered
        exp_alerts:
          - exp_labels: {severity: ticket, site: west}
            exp_annotations:
              summary: "A check has found records that the site west lacked, and has shipped them."
              runbook: docs/reference/runbooks.md#hengesitesdiffered
