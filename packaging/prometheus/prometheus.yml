# Prometheus for a NovaCron cluster. Any node lists all others as targets. Fill in the address of one of your nodes, the
# cluster's CA certificate (identity/ca.crt in the data directory of any node) and the secret of a credential with the
# role viewer (`novacron credential create prometheus --role viewer --cluster`).
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - rules.yml

scrape_configs:
  - job_name: novacron
    authorization: &bearer
      # Explicit, because some versions omit it in requests to http_sd_configs.
      type: Bearer
      credentials_file: novacron.token
    tls_config: &authority
      ca_file: novacron-ca.crt
    http_sd_configs:
      - url: https://127.0.0.1:7400/v1/prometheus/sd
        authorization: *bearer
        tls_config: *authority

  # VMs with an exporter of their own, at the address in their label metrics-address.
  - job_name: novacron-vms
    http_sd_configs:
      - url: https://127.0.0.1:7400/v1/prometheus/sd?of=vms
        authorization: *bearer
        tls_config: *authority
    relabel_configs:
      - source_labels: [__meta_novacron_host]
        target_label: host
