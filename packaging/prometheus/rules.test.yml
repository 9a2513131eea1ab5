# promtool test rules rules.test.yml
rule_files: [rules.yml]
evaluation_interval: 15s
tests:
  # A healthy cluster: nothing fires.
  - interval: 15s
    input_series:
      - {series: 'up{job="novacron", cluster="c", instance="a", node="n1"}', values: '1x40'}
      - {series: 'novacron_raft_term{cluster="c", instance="a"}', values: '3x40'}
      - {series: 'novacron_raft_is_leader{cluster="c", instance="a"}', values: '1x40'}
      - {series: 'novacron_raft_voters{cluster="c", instance="a"}', values: '3x40'}
      - {series: 'novacron_raft_losable_voters{cluster="c", instance="a"}', values: '1x40'}
      - {series: 'novacron_lease_time_seconds{cluster="c", instance="a"}', values: '0+15x40'}
      - {series: 'novacron_host_up{cluster="c", instance="a", host="h1"}', values: '1x40'}
    alert_rule_test:
      - {eval_time: 9m, alertname: NovaCronNoLeader}
      - {eval_time: 9m, alertname: NovaCronSilent}
      - {eval_time: 9m, alertname: NovaCronQuorumMargin}
      - {eval_time: 9m, alertname: NovaCronHostLost}
      - {eval_time: 9m, alertname: NovaCronNodeDown}

  # The majority is lost: one node is left, and lease time does not advance.
  - interval: 15s
    input_series:
      - {series: 'novacron_raft_term{cluster="c", instance="a"}', values: '3x40'}
      - {series: 'novacron_lease_time_seconds{cluster="c", instance="a"}', values: '0+15x10 150x30'}
    alert_rule_test:
      - {eval_time: 2m, alertname: NovaCronNoLeader}
      - eval_time: 9m
        alertname: NovaCronNoLeader
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c}
            exp_annotations:
              summary: 'Cluster c has no leader and accepts no changes'
              description: Start a majority of the voters and check the network between them. If they are lost for good, see docs/protection/cluster-backup.md.

  # The leader reports a host as lost; a node that lags behind does not count.
  - interval: 15s
    input_series:
      - {series: 'novacron_raft_is_leader{cluster="c", instance="a"}', values: '1x40'}
      - {series: 'novacron_raft_is_leader{cluster="c", instance="b"}', values: '0x40'}
      - {series: 'novacron_host_up{cluster="c", instance="a", host="h1"}', values: '1x40'}
      - {series: 'novacron_host_up{cluster="c", instance="b", host="h1"}', values: '0x40'}
      - {series: 'novacron_host_up{cluster="c", instance="a", host="h2"}', values: '0x40'}
    alert_rule_test:
      - eval_time: 9m
        alertname: NovaCronHostLost
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c, instance: a, host: h2}
            exp_annotations:
              summary: Host h2 is lost
              description: Its lease has expired. VMs with failover start elsewhere once it is proven that their guests have ended; `novacron vm describe` shows what a VM waits for.

  # The zones of an unusable provider are unattended too, but that raises no second alert.
  - interval: 15s
    input_series:
      - {series: 'novacron_raft_is_leader{cluster="c", instance="a"}', values: '1x40'}
      - {series: 'novacron_provider_status{cluster="c", instance="a", provider="aws", status="on_hold"}', values: '1x40'}
      - {series: 'novacron_provider_status{cluster="c", instance="a", provider="lab", status="refused"}', values: '1x40'}
      - {series: 'novacron_provider_status{cluster="c", instance="a", provider="far", status="ready"}', values: '1x40'}
      - {series: 'novacron_provider_zones_unattended{cluster="c", instance="a", provider="aws"}', values: '3x40'}
      - {series: 'novacron_provider_zones_unattended{cluster="c", instance="a", provider="far"}', values: '2x40'}
      - {series: 'novacron_provider_zones_unattended{cluster="c", instance="a", provider="lab"}', values: '2x40'}
    alert_rule_test:
      - eval_time: 9m
        alertname: NovaCronProviderOnHold
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, instance: a, provider: aws, status: on_hold}
            exp_annotations:
              summary: Provider aws is on hold since the cluster was restored or recovered
              description: Make sure that no other cluster uses the account. Then run `novacron provider confirm aws`.
      - eval_time: 9m
        alertname: NovaCronProviderRefused
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, instance: a, provider: lab, status: refused}
            exp_annotations:
              summary: Provider lab refuses its credentials
              description: Nothing can be rented, started or deleted there. Replace them with `novacron provider update lab --credentials FILE`.
      - eval_time: 9m
        alertname: NovaCronZonesUnattended
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, instance: a, provider: far}
            exp_annotations:
              summary: 'No node drives zones of provider far: 2'
              description: Their VMs keep running, but none can be started, stopped or deleted. At least one node needs `rents = true` and a connection to the provider; the nodes' logs say why they do not drive the zones.

  # A follower lags behind, and losing one more voter would cost the quorum.
  - interval: 15s
    input_series:
      - {series: 'novacron_raft_voters{cluster="c", instance="a"}', values: '3x40'}
      - {series: 'novacron_raft_losable_voters{cluster="c", instance="a"}', values: '0x40'}
      - {series: 'novacron_raft_follower_lag_entries{cluster="c", instance="a", node="n1", follower="n2"}', values: '20000x40'}
    alert_rule_test:
      - eval_time: 9m
        alertname: NovaCronQuorumMargin
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c}
            exp_annotations:
              summary: Losing one more voter would cost the quorum
              description: Restart the nodes that are down, or join new ones.
      - eval_time: 9m
        alertname: NovaCronFollowerBehind
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, follower: n2}
            exp_annotations:
              summary: Node n2 is 20000 log entries behind the leader
              description: It is down, or its disk or network is too slow. It cannot replace a failed node until it has caught up.
