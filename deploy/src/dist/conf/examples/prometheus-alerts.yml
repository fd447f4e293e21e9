# Alerting rules for one Trestle cluster whose nodes are scraped by a job named "trestle".
# List this file under rule_files in prometheus.yml.
groups:
  - name: trestle
    rules:
      - alert: TrestleDown
        expr: 'absent(max(xmpp_ready{job="trestle"}) == 1)'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'No Trestle node accepts clients.'
          description: 'Start the nodes that are down, then run "trestle doctor" on any node.'
      - alert: TrestleNodeUnreachable
        expr: 'up{job="trestle"} == 0'
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'Prometheus cannot scrape {{ $labels.instance }}.'
          description: 'Check that the node is running and that trestle.web.monitors lists this Prometheus server.'
      - alert: TrestleNoQuorum
        expr: 'cluster_has_quorum{job="trestle"} == 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.instance }} has no lease from a quorum, and refuses connections.'
          description: 'Run "xmpp cluster status" on that node. It may not reach the other members, wait for its cluster, have been removed, or have a stalled disk.'
      - alert: TrestleNodeNotReady
        expr: 'xmpp_ready{job="trestle"} == 0 and on (instance) cluster_has_quorum{job="trestle"} == 1'
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} has a quorum, but has accepted no clients for an hour.'
          description: 'Run "xmpp status" on that node. It may be drained or disabled.'
      - alert: TrestleSeparateClusters
        expr: 'count(cluster_is_leader{job="trestle"} == 1) > 1'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Several nodes are leaders, so the nodes do not form one cluster.'
          description: 'Run "xmpp cluster status" on each node. One may have left its cluster, or started without its data.'
      - alert: TrestleMemberDown
        expr: 'max by (member, id) (cluster_member_up{job="trestle"}) == 0'
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'No node has heard from the member {{ $labels.member }}.'
          description: 'Start that node. If it is permanently lost, replace it.'
      - alert: TrestleMemberNotServing
        expr: 'max(alarms_active{job="trestle",type="xmppClusterPeerMissing"} unless on (instance) cluster_has_quorum{job="trestle"} == 0) > 0 unless on () max by (member, id) (max_over_time(cluster_member_up{job="trestle"}[2m])) == 0'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'A member answers at times, but does not serve.'
          description: 'Run "xmpp alarms" for its name, and check whether it fails at each start.'
      - alert: TrestleNoFailureTolerance
        expr: 'max(cluster_failure_tolerance{job="trestle"}) == 0 and max(cluster_voters{job="trestle"}) > 1'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'The cluster loses its quorum if one more node fails.'
          description: 'Run "xmpp cluster status", and bring the missing nodes back before any maintenance.'
      - alert: TrestleFrequentElections
        expr: 'delta(max(cluster_term{job="trestle"} > 0)[15m:1m]) > 5'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'The cluster has had more than five elections in 15 minutes.'
          description: 'Run "xmpp cluster journal" for the causes, and check the disks and the network between the nodes.'
      - alert: TrestleSlowCommits
        expr: 'histogram_quantile(0.99, sum by (instance, le) (rate(cluster_commit_duration_seconds_bucket{job="trestle"}[5m]))) > 0.5'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Commits on {{ $labels.instance }} take more than 500 ms at the 99th percentile.'
          description: 'Check the disk latency of all nodes and the network between them.'
      - alert: TrestleSlowLogins
        expr: 'histogram_quantile(0.9, sum by (instance, le) (rate(xmpp_login_duration_seconds_bucket{job="trestle"}[5m]))) > 5'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Logins on {{ $labels.instance }} take more than 5 s at the 90th percentile.'
          description: 'Run "xmpp load" to see whether the node is overloaded.'
      - alert: TrestleAlarm
        expr: 'max by (type) (alarms_active{job="trestle",type!~"xmppClusterQuorumLost|xmppClusterPeerMissing|xmppClusterPeerDraining"}) > 0'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Trestle has raised the alarm {{ $labels.type }}.'
          description: 'Run "xmpp alarms" for the cause and the remedy.'
      - alert: TrestleCertificateExpiring
        expr: 'certificate_expiry_timestamp_seconds{job="trestle"} - time() < 86400'
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'The {{ $labels.use }} certificate on {{ $labels.instance }} expires within a day or has expired.'
          description: 'Run "xmpp alarms" for the command that replaces it.'
      - alert: TrestleGarbageCollection
        expr: 'sum by (instance) (rate(jvm_gc_seconds_total{job="trestle"}[5m])) > 0.25'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} spends more than a quarter of its time in garbage collection.'
          description: 'Give the node a larger heap, as the page on sizing describes.'
      - alert: TrestleRestarting
        expr: 'changes(process_start_time_seconds{job="trestle"}[30m]) > 2'
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} has restarted more than twice in 30 minutes.'
          description: 'Read "journalctl -u trestle" on that host for the cause.'
