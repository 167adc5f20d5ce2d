# A configuration of Prometheus for the cluster "orders"; see operate/monitor.md in the manual.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  # The http_address of every member and listener.  The metrics bring the labels "cluster" and
  # "member" with them, so one job serves several clusters.
  - job_name: holdfast
    static_configs:
      - targets: ["db1:7201", "db2:7201", "db3:7201"]

  # The node exporter of the machine that makes the scheduled backups, for HoldfastBackupIsOld.
  - job_name: node
    static_configs:
      - targets: ["db1:9100"]
