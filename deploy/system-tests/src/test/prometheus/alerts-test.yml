# Unit tests of the alerting rules, for "promtool test rules". Each test lists all alerts that fire.
rule_files:
  - ../../../../src/dist/conf/examples/prometheus-alerts.yml
evaluation_interval: 1m
tests:
  - name: a healthy cluster
    interval: 1m
    input_series:
      - { series: 'xmpp_ready{job="trestle",instance="n1"}', values: '1x30' }
      - { series: 'up{job="trestle",instance="n1"}', values: '1x30' }
      - { series: 'cluster_has_quorum{job="trestle",instance="n1"}', values: '1x30' }
      - { series: 'cluster_member_up{job="trestle",instance="n1",member="node2"}', values: '1x30' }
      - { series: 'cluster_voters{job="trestle",instance="n1"}', values: '3x30' }
      - { series: 'cluster_failure_tolerance{job="trestle",instance="n1"}', values: '1x30' }
      - { series: 'cluster_term{job="trestle",instance="n1"}', values: '4x9 5x20' }
      - { series: 'alarms_active{job="trestle",instance="n1",type="diskFull"}', values: '0x30' }
      - { series: 'certificate_expiry_timestamp_seconds{job="trestle",instance="n1",use="node"}', values: '200000x30' }
      - { series: 'jvm_gc_seconds_total{job="trestle",instance="n1"}', values: '0+1x30' }
      - { series: 'process_start_time_seconds{job="trestle",instance="n1"}', values: '1x9 600x20' }
      - { series: 'cluster_commit_duration_seconds_bucket{job="trestle",instance="n1",le="0.25"}', values: '0+60x30' }
      - { series: 'cluster_commit_duration_seconds_bucket{job="trestle",instance="n1",le="10.0"}', values: '0+60x30' }
      - { series: 'cluster_commit_duration_seconds_bucket{job="trestle",instance="n1",le="+Inf"}', values: '0+60x30' }
      - { series: 'xmpp_login_duration_seconds_bucket{job="trestle",instance="n1",le="0.25"}', values: '0+60x30' }
      - { series: 'xmpp_login_duration_seconds_bucket{job="trestle",instance="n1",le="10.0"}', values: '0+60x30' }
      - { series: 'xmpp_login_duration_seconds_bucket{job="trestle",instance="n1",le="+Inf"}', values: '0+60x30' }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 20m
        exp_samples: []

  - name: a single node has no failure tolerance by design
    interval: 1m
    input_series:
      - { series: 'xmpp_ready{job="trestle",instance="n1"}', values: '1x30' }
      - { series: 'cluster_voters{job="trestle",instance="n1"}', values: '1x30' }
      - { series: 'cluster_failure_tolerance{job="trestle",instance="n1"}', values: '0x30' }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 20m
        exp_samples: []

  - name: a node that is drained and restarted within two minutes
    interval: 1m
    input_series:
      - { series: 'xmpp_ready{job="trestle",instance="n2"}', values: '1x30' }
      - { series: 'xmpp_ready{job="trestle",instance="n1"}', values: '1x9 0x8 _ 0x10' }
      - { series: 'up{job="trestle",instance="n1"}', values: '1x18 0 1x10' }
      - { series: 'alarms_active{job="trestle",instance="n1",type="xmppClusterPeerDraining"}', values: '0x9 1x20' }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 20m
        exp_samples: []

  - name: one of three nodes is down
    interval: 1m
    input_series:
      - { series: 'xmpp_ready{job="trestle",instance="n1"}', values: '1x30' }
      - { series: 'up{job="trestle",instance="n3"}', values: '0x30' }
      - { series: 'cluster_member_up{job="trestle",instance="n1",member="node3"}', values: '0x30' }
      - { series: 'cluster_voters{job="trestle",instance="n1"}', values: '3x30' }
      - { series: 'cluster_failure_tolerance{job="trestle",instance="n1"}', values: '0x30' }
      - { series: 'alarms_active{job="trestle",instance="n1",type="xmppClusterPeerMissing"}', values: '1x30' }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="TrestleNodeUnreachable"}', value: 1 }
          - { labels: '{alertname="TrestleMemberDown"}', value: 1 }
          - { labels: '{alertname="TrestleNoFailureTolerance"}', value: 1 }

  - name: a node is restarted in vain
    interval: 1m
    input_series:
      - { series: 'xmpp_ready{job="trestle",instance="n1"}', values: '1x30' }
      - { series: 'cluster_member_up{job="trestle",instance="n1",member="node3"}', values: '0 1 0 1 0 1 0 1 0 1 0' }
      - { series: 'alarms_active{job="trestle",instance="n1",type="xmppClusterPeerMissing"}', values: '1x30' }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="TrestleMemberNotServing"}', value: 1 }

  - name: the quorum is lost
    interval: 1m
    input_series:
      - { series: 'xmpp_ready{job="trestle",instance="n1"}', values: '0x30' }
      - { series: 'cluster_has_quorum{job="trestle",instance="n1"}', values: '0x30' }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="TrestleDown"}', value: 1 }
          - { labels: '{alertname="TrestleNoQuorum"}', value: 1 }

  - name: no node can be scraped
    interval: 1m
    input_series:
      - { series: 'up{job="trestle",instance="n1"}', values: '0x30' }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="TrestleDown"}', value: 1 }
          - { labels: '{alertname="TrestleNodeUnreachable"}', value: 1 }

  - name: an overloaded node
    interval: 1m
    input_series:
      - { series: 'xmpp_ready{job="trestle",instance="n1"}', values: '1x30' }
      - { series: 'cluster_term{job="trestle",instance="n1"}', values: '1+1x30' }
      - { series: 'jvm_gc_seconds_total{job="trestle",instance="n1"}', values: '0+30x30' }
      - { series: 'cluster_commit_duration_seconds_bucket{job="trestle",instance="n1",le="0.25"}', values: '0x30' }
      - { series: 'cluster_commit_duration_seconds_bucket{job="trestle",instance="n1",le="10.0"}', values: '0+60x30' }
      - { series: 'cluster_commit_duration_seconds_bucket{job="trestle",instance="n1",le="+Inf"}', values: '0+60x30' }
      - { series: 'xmpp_login_duration_seconds_bucket{job="trestle",instance="n1",le="0.25"}', values: '0x30' }
      - { series: 'xmpp_login_duration_seconds_bucket{job="trestle",instance="n1",le="10.0"}', values: '0+60x30' }
      - { series: 'xmpp_login_duration_seconds_bucket{job="trestle",instance="n1",le="+Inf"}', values: '0+60x30' }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="TrestleFrequentElections"}', value: 1 }
          - { labels: '{alertname="TrestleSlowCommits"}', value: 1 }
          - { labels: '{alertname="TrestleSlowLogins"}', value: 1 }
          - { labels: '{alertname="TrestleGarbageCollection"}', value: 1 }

  - name: a certificate is about to expire
    interval: 1m
    input_series:
      - { series: 'xmpp_ready{job="trestle",instance="n1"}', values: '1x30' }
      - { series: 'certificate_expiry_timestamp_seconds{job="trestle",instance="n1",use="node"}', values: '50000x30' }
      - { series: 'alarms_active{job="trestle",instance="n1",type="certificateEnding"}', values: '1x30' }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="TrestleAlarm"}', value: 1 }
          - { labels: '{alertname="TrestleCertificateExpiring"}', value: 1 }

  - name: a node keeps restarting
    interval: 1m
    input_series:
      - { series: 'xmpp_ready{job="trestle",instance="n1"}', values: '1x30' }
      - { series: 'process_start_time_seconds{job="trestle",instance="n1"}', values: '0+60x30' }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="TrestleRestarting"}', value: 1 }

  - name: a new node joins a cluster that has had many elections
    interval: 1m
    input_series:
      - { series: 'xmpp_ready{job="trestle",instance="n1"}', values: '1x70' }
      - { series: 'cluster_term{job="trestle",instance="n1"}', values: '40x30' }
      - { series: 'cluster_term{job="trestle",instance="n2"}', values: '0x5 1 40x24' }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 15m
        exp_samples: []

  - name: a drain is forgotten
    interval: 1m
    input_series:
      - { series: 'xmpp_ready{job="trestle",instance="n1"}', values: '1x70' }
      - { series: 'xmpp_ready{job="trestle",instance="n2"}', values: '0x70' }
      - { series: 'cluster_has_quorum{job="trestle",instance="n2"}', values: '1x70' }
      - { series: 'alarms_active{job="trestle",instance="n1",type="xmppClusterPeerDraining"}', values: '1x70' }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 65m
        exp_samples:
          - { labels: '{alertname="TrestleNodeNotReady"}', value: 1 }

  - name: the only node is disabled
    interval: 1m
    input_series:
      - { series: 'xmpp_ready{job="trestle",instance="n1"}', values: '0x30' }
      - { series: 'cluster_has_quorum{job="trestle",instance="n1"}', values: '1x30' }
      - { series: 'alarms_active{job="trestle",instance="n1",type="xmppDisabled"}', values: '1x30' }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="TrestleDown"}', value: 1 }
          - { labels: '{alertname="TrestleAlarm"}', value: 1 }

  - name: a member has started without its data, as a server of its own
    interval: 1m
    input_series:
      - { series: 'xmpp_ready{job="trestle",instance="n1"}', values: '1x70' }
      - { series: 'cluster_is_leader{job="trestle",instance="n1"}', values: '1x30' }
      - { series: 'cluster_is_leader{job="trestle",instance="n3"}', values: '1x30' }
      - { series: 'cluster_member_up{job="trestle",instance="n1",member="node3",id="old"}', values: '0x30' }
      - { series: 'cluster_member_up{job="trestle",instance="n3",member="node3",id="new"}', values: '1x30' }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="TrestleSeparateClusters"}', value: 1 }
          - { labels: '{alertname="TrestleMemberDown"}', value: 1 }

  - name: a removed node keeps running, and misses its former peers
    interval: 1m
    input_series:
      - { series: 'xmpp_ready{job="trestle",instance="n1"}', values: '1x70' }
      - { series: 'cluster_member_up{job="trestle",instance="n1",member="node1",id="1"}', values: '1x30' }
      - { series: 'cluster_member_up{job="trestle",instance="n3",member="node1",id="1"}', values: '0x30' }
      - { series: 'xmpp_ready{job="trestle",instance="n3"}', values: '0x30' }
      - { series: 'cluster_has_quorum{job="trestle",instance="n3"}', values: '0x30' }
      - { series: 'alarms_active{job="trestle",instance="n3",type="xmppClusterPeerMissing"}', values: '2x30' }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="TrestleNoQuorum"}', value: 1 }
