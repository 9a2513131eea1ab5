# A month in the cluster of a small company, as requests to the REST API. Prices are millionths of a US dollar.
# The steps of a day follow each other. The requests of one step are sent at once.

- days_ago: 30
  steps:
    - POST /v1/data-key: [{}]
      POST /v1/projects: [{name: shop}, {name: data}]
      POST /v1/images: [{name: debian-13, origin: &no-bytes "no bytes: for simulated hosts"}, {name: ubuntu-24-04, origin: *no-bytes}]
      PUT /v1/settings/cpu-overcommit-percent: [{value: 300}]
      POST /v1/prices/power: [{microsPerKwh: 280000}]
      POST /v1/prices/hosts:
        - hosts: [host-0001, host-0002, host-0003, host-0004, host-0005, host-0006]
          purchaseMicros: 4800000000
          watts: 180
          monthlyMicros: 25000000
      POST /v1/hosts/host-0001:label: &rack-a [{set: {country: DE, rack: a}}]
      POST /v1/hosts/host-0002:label: *rack-a
      POST /v1/hosts/host-0003:label: *rack-a
      POST /v1/hosts/host-0004:label: &rack-b [{set: {country: DE, rack: b}}]
      POST /v1/hosts/host-0005:label: *rack-b
      POST /v1/hosts/host-0006:label: *rack-b

    - POST /v1/providers:
        - {name: cloud, kind: simulator, regions: [us-1], credentials: c2FtcGxl, vcpusMax: 64, priceMaxMicrosPerHour: 2000000}
      POST /v1/projects/default/networks: [{name: office, prefix: 10.10.0.0/24}]
      POST /v1/projects/shop/networks: [{name: shop, prefix: 10.20.0.0/24}]
      POST /v1/projects/data/networks: [{name: data, prefix: 10.30.0.0/24}]
      PUT /v1/address-pools/public: [{first: 203.0.113.10, last: 203.0.113.29, quotas: {shop: 4, default: 4}}]
      POST /v1/credentials: [{name: deploy, role: operator, project: shop}, {name: grafana, role: viewer, project: "-"}]

    - POST /v1/providers/cloud:mapImage: [{image: debian-13, region: us-1, called: debian-13}]
      POST /v1/hosts/cloud-us-1a:label: &us [{set: {country: US}}]
      POST /v1/hosts/cloud-us-1b:label: *us
      POST /v1/hosts/cloud-us-1c:label: *us
      PATCH /v1/projects/default: [{description: Services of the office, costLabel: app}]
      PATCH /v1/projects/shop:
        - description: The web shop. Its customers in the US are served from rented machines.
          quota: {vms: 40, memoryMib: 393216}
          offers: {providers: [{provider: cloud, vmPriceMaxMicrosPerHour: 300000, priceMaxMicrosPerHour: 1500000}]}
          budget: {budgetMicros: 350000000}
          costLabel: app
          advice: {metered: true}
      PATCH /v1/projects/data: [{description: Reports and forecasts, quota: {vcpus: 96}, costLabel: app}]
      POST /v1/projects/shop/firewalls:
        - {name: web, spec: {to: {app: web}, ports: ["80", "443"]}}
        - {name: postgres, spec: {to: {app: db}, from: {labels: {uses: db}}, ports: ["5432"]}}
      POST /v1/projects/default/firewalls:
        - {name: ssh, spec: {to: {app: bastion}, fromPrefixes: [198.51.100.0/24], ports: ["22"]}}
      POST /v1/projects/shop/volumes: [{name: uploads, sizeMib: 204800, pool: shared}]
      POST /v1/projects/data/volumes: [{name: archive, sizeMib: 409600, pool: shared}]
      PUT /v1/migration-policies/databases: [{policy: {labels: {app: db}, downtimeMs: 100}}]
      PUT /v1/backup-policies/daily: [{policy: {labels: {snapshots: daily}, everySeconds: 86400, keep: {last: 7}}}]
      PUT /v1/backup-policies/mirror: [{policy: {labels: {replica: "yes"}, replica: true, everySeconds: 60, maxAgeSeconds: 300}}]

    # The hosts are not open yet, so the group rents its first VM.
    - POST /v1/hosts/host-0001:cordon: [{}]
      POST /v1/hosts/host-0002:cordon: [{}]
      POST /v1/hosts/host-0003:cordon: [{}]
      POST /v1/hosts/host-0004:cordon: [{}]
      POST /v1/hosts/host-0005:cordon: [{}]
      POST /v1/hosts/host-0006:cordon: [{}]
    - POST /v1/projects/shop/vm-groups:
        - name: web
          spec:
            min: 1
            max: 8
            target: load=200
            healthCheck: http:80/
            template:
              <<: &shop
                image: debian-13
                vcpus: 4
                memoryMib: 8192
                rootDiskMib: 81920
                nics: [{network: shop}]
                failover: rebuild
                userData: "#cloud-config\n# simulated-workload: shop\n"
              labels: {app: web, uses: db, no-backup: keeps-no-data}
              publish: ["443"]
              rent: {priceMaxMicrosPerHour: 300000}
  protect_member_of: web

- days_ago: 30
  steps:
    - POST /v1/hosts/host-0001:uncordon: [{}]
      POST /v1/hosts/host-0002:uncordon: [{}]
      POST /v1/hosts/host-0003:uncordon: [{}]
      POST /v1/hosts/host-0004:uncordon: [{}]
      POST /v1/hosts/host-0005:uncordon: [{}]
      POST /v1/hosts/host-0006:uncordon: [{}]
    - PATCH /v1/projects/shop/vm-groups/web: [{spec: {min: 2}, updateMask: spec.min}]
      POST /v1/projects/shop/vms:
        - name: orders-db
          spec:
            <<: *shop
            vcpus: 8
            memoryMib: 32768
            rootDiskMib: 512000
            labels: {app: db, snapshots: daily, replica: "yes"}
            failover: restart
            deletionProtection: true
        - {name: checkout-1, spec: &checkout {<<: *shop, memoryMib: 16384, labels: {app: checkout, uses: db}, placement: {apartFrom: {app: checkout}}}}
        - {name: checkout-2, spec: *checkout}
        - {name: checkout-3, spec: *checkout}
        - {name: cache-1, spec: &cache {<<: *shop, vcpus: 2, memoryMib: 16384, labels: {app: cache}}}
        - {name: cache-2, spec: *cache}
        - {name: search-1, spec: &search {<<: *shop, memoryMib: 16384, rootDiskMib: 204800, labels: {app: search}}}
        - {name: media, spec: {<<: *shop, vcpus: 2, labels: {app: media, snapshots: daily}, pool: shared, failover: restart}}
        - name: edge-1
          spec: &rented
            image: debian-13
            vcpus: 2
            memoryMib: 4096
            nics: [{network: nat}]
            labels: {app: edge, no-backup: keeps-no-data}
            placement: {hostLabels: {country: US}}
            rent: {priceMaxMicrosPerHour: 300000}
            userData: "#cloud-config\n# simulated-workload: shop\n"
      POST /v1/projects/data/vms:
        - name: spark-1
          spec: &spark
            image: ubuntu-24-04
            vcpus: 8
            memoryMib: 24576
            rootDiskMib: 307200
            nics: [{network: data}]
            labels: {app: spark}
            failover: rebuild
            userData: "#cloud-config\n# simulated-workload: batch\n"
        - {name: spark-2, spec: *spark}
        - {name: spark-3, spec: *spark}
        - {name: warehouse, spec: {<<: *spark, memoryMib: 32768, labels: {app: db, snapshots: daily}, pool: shared, failover: restart}}
        - {name: scheduler, spec: {<<: *spark, vcpus: 2, memoryMib: 4096, rootDiskMib: 40960, labels: {app: scheduler}}}
      POST /v1/projects/default/vms:
        - name: bastion
          spec: &office
            image: debian-13
            vcpus: 1
            memoryMib: 2048
            rootDiskMib: 20480
            nics: [{network: office}]
            labels: {app: bastion}
            failover: rebuild
            userData: "#cloud-config\n# simulated-workload: office\n"
        - {name: dns-1, spec: &dns {<<: *office, labels: {app: dns}, placement: {apartFrom: {app: dns}, domain: rack}}}
        - {name: dns-2, spec: *dns}
        - {name: git, spec: {<<: *office, vcpus: 4, memoryMib: 16384, rootDiskMib: 204800, labels: {app: git, snapshots: daily}, pool: shared, failover: restart}}
        - {name: ci-1, spec: &ci {<<: *office, vcpus: 4, memoryMib: 8192, rootDiskMib: 102400, labels: {app: ci}}}
        - {name: ci-2, spec: *ci}
        - {name: old-wiki, spec: {<<: *office, labels: {app: wiki}, failover: stay}}

    - POST /v1/projects/shop/volumes/uploads:attach: [{vm: media}]
      POST /v1/projects/data/volumes/archive:attach: [{vm: warehouse}]
      POST /v1/projects/default/addresses: [{name: ssh, pool: public, vm: bastion}]

- days_ago: 24
  steps:
    - POST /v1/projects/shop/vms:
        - {name: edge-2, spec: *rented}
        - {name: preview, spec: {<<: *rented, vcpus: 4, userData: &idle "#cloud-config\n# simulated-workload: idle\n"}}
        - {name: mail, spec: {<<: *shop, vcpus: 2, memoryMib: 4096, labels: {app: mail}, failover: stay, host: host-0006}}
      POST /v1/projects/default/vms: [{name: ci-3, spec: *ci}]

- days_ago: 19
  steps:
    - POST /v1/projects/shop/vms: [{name: search-2, spec: *search}]
      POST /v1/projects/default/vms: [{name: chat, spec: {<<: *office, vcpus: 2, memoryMib: 4096, labels: {app: chat}}}, {name: vpn, spec: {<<: *office, labels: {app: vpn}}}]

- days_ago: 14
  apply_advice: preview

# The README shows the number of the advice for thumbnails. These VMs get their seventh day of usage only in the last
# jump, and advice is numbered in the order of the VMs' ids.
- days_ago: 9
  steps:
    - POST /v1/projects/shop/vms: [{name: thumbnails, spec: {<<: *rented, vcpus: 16, memoryMib: 16384, labels: {app: media, no-backup: keeps-no-data}, userData: *idle}}]
      POST /v1/projects/data/vms: [{name: reports, spec: {<<: *spark, vcpus: 4, memoryMib: 16384, rootDiskMib: 81920, labels: {app: reports}, userData: *idle}}]
    - POST /v1/projects/default/vms: [{name: wiki, spec: {<<: *office, vcpus: 8, memoryMib: 16384, labels: {app: wiki, snapshots: daily}, pool: shared, failover: restart, userData: *idle}}]
    - POST /v1/projects/shop/vms: [{name: staging-1, spec: &staging {<<: *shop, vcpus: 2, memoryMib: 4096, labels: {app: staging}}}, {name: staging-2, spec: *staging}]
      POST /v1/projects/default/vms: [{name: ci-4, spec: *ci}]

- days_ago: 4
  steps:
    - POST /v1/projects/data/vms: [{name: spark-4, spec: *spark}, {name: notebooks, spec: {<<: *spark, vcpus: 2, memoryMib: 8192, rootDiskMib: 81920, labels: {app: notebooks}}}]
      POST /v1/projects/default/vms: [{name: metrics, spec: {<<: *office, vcpus: 2, memoryMib: 8192, labels: {app: metrics}}}]
      POST /v1/projects/shop/vms/staging-2:stop: [{}]

- days_ago: 0
  steps:
    - DELETE /v1/projects/default/vms/old-wiki: [{}]
