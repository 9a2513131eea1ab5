# Alerting rules. Each alert says what is wrong and what to do.
groups:
  - name: novacron
    rules:
      - alert: NovaCronNodeDown
        expr: up{job="novacron"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.node }} is unreachable
          description: Prometheus cannot scrape it. Check its process and its network. Its hosts are lost when their leases expire.

      - alert: NovaCronNoLeader
        # Lease time advances only while a leader has a majority.
        expr: |
          max by (cluster) (novacron_lease_time_seconds)
            - max by (cluster) (novacron_lease_time_seconds offset 30s) == 0
        labels: {severity: critical}
        annotations:
          summary: 'Cluster {{ $labels.cluster }} has no leader and accepts no changes'
          description: Start a majority of the voters and check the network between them. If they are lost for good, see docs/protection/cluster-backup.md.

      - alert: NovaCronSilent
        expr: absent(novacron_raft_term)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No NovaCron node can be scraped
          description: All nodes are down, or Prometheus cannot reach them. Its page of targets shows the errors.

      - alert: NovaCronQuorumMargin
        expr: |
          max by (cluster) (novacron_raft_losable_voters) == 0
            and on (cluster) max by (cluster) (novacron_raft_voters) > 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: Losing one more voter would cost the quorum
          description: Restart the nodes that are down, or join new ones.

      - alert: NovaCronFollowerBehind
        expr: max by (cluster, follower) (novacron_raft_follower_lag_entries) > 10000
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.follower }} is {{ $value }} log entries behind the leader
          description: It is down, or its disk or network is too slow. It cannot replace a failed node until it has caught up.

      - alert: NovaCronHostLost
        # Only as reported by the leader: other nodes may lag behind.
        expr: novacron_host_up == 0 and on (instance) novacron_raft_is_leader == 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: Host {{ $labels.host }} is lost
          description: Its lease has expired. VMs with failover start elsewhere once it is proven that their guests have ended; `novacron vm describe` shows what a VM waits for.

      - alert: NovaCronProviderRefused
        expr: novacron_provider_status{status="refused"} == 1 and on (instance) novacron_raft_is_leader == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Provider {{ $labels.provider }} refuses its credentials
          description: Nothing can be rented, started or deleted there. Replace them with `novacron provider update {{ $labels.provider }} --credentials FILE`.

      - alert: NovaCronProviderOnHold
        expr: novacron_provider_status{status="on_hold"} == 1 and on (instance) novacron_raft_is_leader == 1
        labels: {severity: warning}
        annotations:
          summary: Provider {{ $labels.provider }} is on hold since the cluster was restored or recovered
          description: Make sure that no other cluster uses the account. Then run `novacron provider confirm {{ $labels.provider }}`.

      - alert: NovaCronZonesUnattended
        expr: |
          novacron_provider_zones_unattended > 0
            unless on (instance, provider) novacron_provider_status{status!="ready"}
            and on (instance) novacron_raft_is_leader == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'No node drives zones of provider {{ $labels.provider }}: {{ $value }}'
          description: Their VMs keep running, but none can be started, stopped or deleted. At least one node needs `rents = true` and a connection to the provider; the nodes' logs say why they do not drive the zones.

      - alert: NovaCronCloudSilent
        expr: novacron_cloud_breakers_open > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Region {{ $labels.region }} of {{ $labels.provider }} does not answer {{ $labels.instance }}
          description: The node tries it again every 30 s. Check its network and the provider's status page.

      - alert: NovaCronCloudThrottles
        expr: |
          sum by (cluster, provider) (rate(novacron_cloud_calls_total{outcome="throttled"}[5m]))
            / sum by (cluster, provider) (rate(novacron_cloud_calls_total[5m])) > 0.2
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.provider }} rejects {{ $value | humanizePercentage }} of the requests as too many'
          description: Changes there take longer. Find out what else uses the account, or ask the provider for a higher limit.

      - alert: NovaCronOperationStuck
        expr: novacron_operations_stuck > 0 and on (instance) novacron_raft_is_leader == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'Operations are stuck: {{ $value }}'
          description: 'List them with `novacron operation list -l status=stuck`; `novacron operation get` gives the reason. Retry, resume or abandon them.'

      - alert: NovaCronQueueAge
        expr: novacron_operations_queue_age_seconds > 300 and on (instance) novacron_raft_is_leader == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Operations of the class {{ $labels.class }} have been waiting for {{ $value | humanizeDuration }}
          description: All workers of the class are busy. `novacron operation list -l status=running` shows with what; the class's settings limit their number.

      - alert: NovaCronSlowDisk
        expr: histogram_quantile(0.99, sum by (le, instance) (rate(novacron_log_sync_duration_seconds_bucket[5m]))) > 0.25
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Log syncs on {{ $labels.instance }} are slow, 99th percentile {{ $value | humanizeDuration }}
          description: Every change waits for the disks of a majority. Use a separate disk for the data directory, or find out what else loads this one.

      - alert: NovaCronDiskFilling
        expr: novacron_disk_bytes{what="free"} / ignoring(what) novacron_disk_bytes{what="total"} < 0.15
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The data disk of {{ $labels.instance }} has {{ $value | humanizePercentage }} free space left
          description: At 90 % usage on any node, the whole cluster refuses requests that add data; see docs/reference/limits.md.

      - alert: NovaCronCertificateExpires
        expr: novacron_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}
          description: Nodes renew their certificates long before they expire. The node's log says why this one did not.

      - alert: NovaCronApiErrors
        expr: |
          sum by (cluster) (rate(novacron_api_requests_total{code=~"INTERNAL|UNKNOWN|UNAVAILABLE|DATA_LOSS", method!~"/.*"}[5m]))
            / sum by (cluster) (rate(novacron_api_requests_total{method!~"/.*"}[5m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value | humanizePercentage }} of the requests to {{ $labels.cluster }} fail'
          description: The labels method and code of novacron_api_requests_total show which requests, and how they fail.

      - alert: NovaCronDriverErrors
        expr: |
          sum by (instance, driver) (rate(novacron_driver_calls_total{call!="usage", outcome=~"transient|permanent|protocol|auth"}[5m]))
            / sum by (instance, driver) (rate(novacron_driver_calls_total{call!="usage"}[5m])) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value | humanizePercentage }} of the calls to the driver {{ $labels.driver }} on {{ $labels.instance }} fail'
          description: See the node's log and the driver's (drivers/HOST/driver.log in the data directory).

      - alert: NovaCronActorsFail
        expr: sum by (instance, actor) (increase(novacron_actor_failures_total{actor!="instance"}[10m])) > 5
        labels: {severity: warning}
        annotations:
          summary: The actor {{ $labels.actor }} on {{ $labels.instance }} keeps failing
          description: It is restarted each time. This is a bug. Please report it with the node's log.
