# Rules of Prometheus for a holdfast cluster.  "page": appends do not work, or soon will not; "ticket": within days.
# Prometheus must scrape every member.  Listeners have member="0".  Each runbook names a page of the
# manual and a section of it.
groups:
  - name: holdfast
    rules:
      - alert: HoldfastNoCoordinator
        expr: >-
          sum by (cluster) (holdfast_coordinating) < 1
          or (group by (cluster) (last_over_time(holdfast_members[1d])) unless group by (cluster) (holdfast_members))
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.cluster }} has no coordinator, or none of its members answers: appends wait or fail"
          runbook: "operate/disasters.md, A majority is lost; holdfast status says what members wait for"
      - alert: HoldfastMemberDoesNotVote
        expr: holdfast_status{status="VOTING",member!="0"} == 0 unless on (cluster, member, instance) holdfast_listening_depth > 0
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "member {{ $labels.member }} of {{ $labels.cluster }} does not vote: one more and there may be no quorum"
          runbook: "operate/monitor.md, What each status means"
      - alert: HoldfastMemberMissed
        expr: >-
          count by (cluster, to) (holdfast_link_up == 0
          and on (cluster, member, instance) (holdfast_connected_members < holdfast_members - 1))
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "member {{ $labels.to }} of {{ $labels.cluster }} is out of reach for {{ $value }} others: it is down, or the network is partitioned"
          runbook: "reference/log-events.md, Events: member_unreachable"
      - alert: HoldfastMembersChangeStuck
        expr: group by (cluster) (holdfast_members_changing == 1 and changes(holdfast_members_version[2m]) == 0)
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "a change of the members of {{ $labels.cluster }} has made no progress for 5 minutes"
          runbook: "operate/maintenance.md, Members change; holdfast member list says what it waits for"
      - alert: HoldfastListenerIsOld
        expr: holdfast_listening_age_seconds > 15 or holdfast_listening_depth{member="0"} == 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "a listener in {{ $labels.cluster }} ({{ $labels.instance }}) learns from nobody, or is over 15 s behind"
          runbook: "operate/listeners.md, Upstreams; holdfast listeners shows from whom it learns"
      - alert: HoldfastListenerGone
        # It ends when Prometheus no longer has the target.
        expr: >-
          (last_over_time(holdfast_listening_depth{member="0"}[7d]) and on (job, instance) up == 0)
          unless on (job, instance) last_over_time(holdfast_listening_depth{member!="0"}[7d])
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "a listener in {{ $labels.cluster }} ({{ $labels.instance }}) does not answer"
          runbook: "operate/listeners.md, Listeners that have gone"
      - alert: HoldfastMemberRestarts
        # Three starts after a failure.
        expr: >-
          changes((holdfast_restart_after_failure_seconds > 0 > time() - 1800)[30m:15s]) >= 2
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.cluster }} crashes or fails again and again"
          runbook: "operate/monitor.md, A member crashes"
      - alert: HoldfastAppendsRefused
        expr: holdfast_appends_refused == 1
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.cluster }} refuses appends: member {{ $labels.member }} coordinates, and no member has space on its disk"
          runbook: "operate/disasters.md, A disk is full"
      - alert: HoldfastDiskLow
        expr: holdfast_disk_low == 1
        labels: {severity: page}
        annotations:
          summary: "less than store.reserve is free at member {{ $labels.member }} of {{ $labels.cluster }}: it coordinates only if no other member has space"
          runbook: "operate/disasters.md, A disk is full"
      - alert: HoldfastDiskStalled
        expr: holdfast_disk_silent_seconds > 0
        labels: {severity: page}
        annotations:
          summary: "the disk of member {{ $labels.member }} of {{ $labels.cluster }} has not answered for {{ $value }} s"
          runbook: "operate/monitor.md, A disk does not answer"
      - alert: HoldfastDiskFillsUp
        expr: predict_linear(holdfast_disk_free_bytes[6h], 86400) < 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "the disk of member {{ $labels.member }} of {{ $labels.cluster }} is full within a day"
          runbook: "operate/disasters.md, A disk is full"
      - alert: HoldfastRetentionHeld
        # Only the coordinator knows; an election does not begin the six hours again.
        expr: max by (cluster) (max_over_time(holdfast_retention_held[5m])) == 1
        for: 6h
        labels: {severity: ticket}
        annotations:
          summary: "a reader of {{ $labels.cluster }} has kept entries beyond the log's limits for six hours: the disks fill up"
          runbook: "operate/retention.md, Holds; holdfast retention show names the reader"
      - alert: HoldfastServiceNotReady
        expr: holdfast_service_ready == 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "the service at {{ $labels.instance }} of {{ $labels.cluster }} has not been ready for five minutes"
          runbook: "operate/services.md, Watching"
      - alert: HoldfastServiceDiffers
        expr: holdfast_service_differs == 1
        for: 10s
        labels: {severity: page}
        annotations:
          summary: "the service at {{ $labels.instance }} of {{ $labels.cluster }} differs from the others in its answers or its state"
          runbook: "operate/services.md, When answers differ"
      - alert: HoldfastDiskSlow
        expr: histogram_quantile(0.99, sum by (cluster, member, le) (rate(holdfast_disk_seconds_bucket{lane="commit"}[5m]))) > 0.25
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "one of a hundred syncs of member {{ $labels.member }} of {{ $labels.cluster }} takes over 250 ms"
          runbook: "reference/metrics.md, Labels: holdfast_disk_seconds"
      - alert: HoldfastDiskLost
        # A machine that joins gets an incarnation too, but has not voted with an earlier one.
        expr: >-
          holdfast_incarnation
          > min_over_time((holdfast_incarnation and ignoring (status) holdfast_status{status="VOTING"} == 1)[1d:1m])
        labels: {severity: ticket}
        annotations:
          summary: "member {{ $labels.member }} of {{ $labels.cluster }} had to recover, as after the loss of its disk"
          runbook: "operate/disasters.md, A disk is lost"
      - alert: HoldfastDamageFound
        expr: holdfast_damage_found_seconds > 0 and time() - holdfast_damage_found_seconds < 86400
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.cluster }} has found damage on its disk"
          runbook: "operate/disasters.md, Damage"
      - alert: HoldfastPositionsLost
        expr: holdfast_lost_positions > 0
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.cluster }} cannot fetch entries that damage has destroyed: start the machines that are down, or give the entries up"
          runbook: "operate/disasters.md, Damage"
      - alert: HoldfastScrubOld
        expr: holdfast_scrub_age_seconds > 7 * 86400
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.cluster }} has entries that no scrub has checked for a week"
          runbook: "operate/maintenance.md, The scrub"
      - alert: HoldfastLogTimeAhead
        expr: min by (cluster) (holdfast_log_time_ahead_seconds) > 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "the time of {{ $labels.cluster }} is ahead of the clocks, so no lease ends and no entry ages"
          runbook: "operate/retention.md, Times"
      - alert: HoldfastMemberLags
        expr: max by (cluster) (holdfast_learned) - on (cluster) group_right () holdfast_learned > 10000
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "member {{ $labels.member }} of {{ $labels.cluster }} has {{ $value }} positions to learn"
          runbook: "operate/monitor.md, What each status means: lag"
      - alert: HoldfastDoesNotCatchUp
        expr: min_over_time(holdfast_lag[15m]) > 4096
        labels: {severity: ticket}
        annotations:
          summary: "member {{ $labels.member }} of {{ $labels.cluster }} learns entries more slowly than they are appended"
          runbook: "reference/configuration.md, Tunables that you may have to change: catch_up_bytes, catch_up_share"
      - alert: HoldfastElections
        expr: sum by (cluster) (increase(holdfast_election_seconds_count{outcome="won"}[1h])) > 6
        labels: {severity: ticket}
        annotations:
          summary: "the coordinator of {{ $labels.cluster }} changed {{ $value | humanize }} times within an hour"
          runbook: "reference/log-events.md, Events: stepped_down says why"
      - alert: HoldfastAppendsFail
        expr: >-
          sum by (cluster, member) (rate(holdfast_request_seconds_count{kind=~"append|submit",outcome=~"deadline|unknown|too_few_voters|overloaded"}[5m])) > 0.1
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "appends fail at member {{ $labels.member }} of {{ $labels.cluster }}"
          runbook: "program/grpc.md, Failures: the label outcome is the kind; holdfast status"
      - alert: HoldfastFramesRefused
        expr: sum by (cluster, member, reason) (increase(holdfast_refused_frames_total{reason=~"corrupt|foreign"}[10m])) > 0
        labels: {severity: ticket}
        annotations:
          summary: "member {{ $labels.member }} of {{ $labels.cluster }} is sent frames that are {{ $labels.reason }}"
          runbook: "reference/metrics.md, Labels: holdfast_refused_frames_total"
      - alert: HoldfastStrangers
        expr: sum by (cluster, member, port) (increase(holdfast_refused_connections_total[10m])) > 20
        labels: {severity: ticket}
        annotations:
          summary: "member {{ $labels.member }} of {{ $labels.cluster }} refuses many connections to its port for {{ $labels.port }}"
          runbook: "operate/deploy.md, Ports and certificates; connection_refused in the log names the host"
      - alert: HoldfastCertificateExpires
        expr: holdfast_certificate_file_expiry_seconds - time() < 14 * 86400
        labels: {severity: ticket}
        annotations:
          summary: "a certificate or authority of member {{ $labels.member }} of {{ $labels.cluster }} expires within two weeks: {{ $labels.file }}"
          runbook: "operate/maintenance.md, Certificates"
      - alert: HoldfastCertificateExpiresToday
        expr: holdfast_certificate_file_expiry_seconds - time() < 86400
        labels: {severity: page}
        annotations:
          summary: "a certificate or authority of member {{ $labels.member }} of {{ $labels.cluster }} expires within a day, or has, and new connections fail then: {{ $labels.file }}"
          runbook: "operate/maintenance.md, Certificates"
      # The metric comes from holdfast-backup@.service, through the node exporter.  For daily backups.
      - alert: HoldfastBackupIsOld
        expr: time() - max by (cluster) (last_over_time(holdfast_backup_last_success_seconds[7d])) > 30 * 3600
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.cluster }} has had no complete backup for 30 hours"
          runbook: "operate/maintenance.md, Backups on a schedule"
      - alert: HoldfastVersionsDiffer
        expr: count by (cluster) (count by (cluster, version, core) (holdfast_build_info)) > 1
        for: 1d
        labels: {severity: ticket}
        annotations:
          summary: "members of {{ $labels.cluster }} run different builds for a day"
          runbook: "operate/maintenance.md, Upgrades"
