# Alerts of Edgereel. edgereel.rules.test.yaml shows each of them fire and not fire.
#
# Each target needs the labels cluster, region and node: prometheus.yaml shows them.
# severity is page where somebody has to act now, and ticket where a working day is soon
# enough.

groups:
  - name: edgereel-players
    rules:
      # The objective is that 99.9 % of all calls are answered: the budget is 0.001. A
      # refusal for which the caller is to blame is an answer.
      - record: edgereel:calls:rate2m
        expr: sum by (cluster) (rate(edgereel_refusals_total[2m]) or rate(edgereel_batch_operations_sum[2m]))
      - record: edgereel:failures:rate2m
        expr: |
          sum by (cluster) (rate(edgereel_refusals_total{
            effect!="not_applied",
            code!~"already_decided|key_expired|rate_limited|too_fast|token_not_yet_valid|unknown_procedure|unreadable_request"
          }[2m]))
          or 0 * edgereel:calls:rate2m

      - alert: EdgereelErrorBudgetBurns
        # The month's budget would be gone in two days, or in five.
        expr: |
          (
            avg_over_time(edgereel:failures:rate2m[1h]) > 14.4 * 0.001 * avg_over_time(edgereel:calls:rate2m[1h])
              and avg_over_time(edgereel:failures:rate2m[5m]) > 14.4 * 0.001 * avg_over_time(edgereel:calls:rate2m[5m])
            or
            avg_over_time(edgereel:failures:rate2m[6h]) > 6 * 0.001 * avg_over_time(edgereel:calls:rate2m[6h])
              and avg_over_time(edgereel:failures:rate2m[30m]) > 6 * 0.001 * avg_over_time(edgereel:calls:rate2m[30m])
          )
          and avg_over_time(edgereel:failures:rate2m[1h]) * 3600 > 10
        labels: {severity: page}
        annotations:
          summary: "Players of cluster {{ $labels.cluster }} get errors: {{ $value | humanize }} calls a second fail."
          action: "`edgereel cluster status` names shards without a leader and replicas in trouble. The dashboard's refusals by code say what players are told."

      - alert: EdgereelErrorBudgetLeaks
        expr: |
          avg_over_time(edgereel:failures:rate2m[3d]) > 0.001 * avg_over_time(edgereel:calls:rate2m[3d])
            and avg_over_time(edgereel:failures:rate2m[6h]) > 0.001 * avg_over_time(edgereel:calls:rate2m[6h])
            and avg_over_time(edgereel:failures:rate2m[6h]) * 6 * 3600 > 10
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "Cluster {{ $labels.cluster }} has failed more than one call in a thousand in the last days."
          action: "Find the code that grows in the dashboard's refusals, then look for it in the nodes' logs."

      - alert: EdgereelNobodyPlays
        expr: |
          sum by (cluster) (rate(edgereel_steps_total[1h] offset 10m)) > 1
            unless sum by (cluster) (rate(edgereel_steps_total[5m])) > 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "Nobody plays in cluster {{ $labels.cluster }} any more; before, there were {{ $value | humanize }} steps a second."
          action: "Play yourself: `edgereel play --game GAME --rounds 20`. If that works, look for the cause between players and nodes: names, certificates, load balancers, the operator's own site."

  - name: edgereel-shards
    rules:
      - alert: EdgereelNoLeader
        # A leader that Prometheus does not reach shows by what the others apply.
        expr: |
          max by (cluster, shard) (edgereel_shard_sequence)
            unless on (cluster, shard) edgereel_shard_leads == 1
            unless on (cluster, shard) changes(edgereel_shard_sequence[1m]) > 0
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "Shard {{ $labels.shard }} of cluster {{ $labels.cluster }} has no leader: its wallets stand still."
          action: "`edgereel cluster status` names the nodes that are not reached. Start them, or mend the network between the regions: with a majority of its voters the shard goes on by itself. Only where a majority is lost for good: `edgereel cluster recover --help`."

      - alert: EdgereelQuorumAtRisk
        expr: |
          count by (cluster, shard) (edgereel_shard_sequence unless edgereel_replica_differs == 1)
            <= max by (cluster, shard) (edgereel_shard_voters) / 2 + 1
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "Shard {{ $labels.shard }} of cluster {{ $labels.cluster }} has no replica to spare: {{ $value }} of them are healthy."
          action: "Bring the node back that `edgereel cluster status` does not reach. If its disk is lost: `edgereel cluster invite --help`."

      - alert: EdgereelReplicaDiffers
        expr: edgereel_replica_differs == 1
        labels: {severity: page}
        annotations:
          summary: "Shard {{ $labels.shard }} on {{ $labels.node }} holds something else than the other replicas, and has stopped."
          action: "`edgereel cluster status` says since when, and what to do: as a rule, the node takes a fresh copy by itself after three minutes. Where no majority agrees, the shard stays stopped until a person names the right copy: `edgereel cluster keep-copy --help`. Then prove the ledger: `edgereel ledger verify`."

      - alert: EdgereelReplicaBehind
        expr: |
          edgereel_shard_sequence
            < on (cluster, shard) group_left () max by (cluster, shard) (edgereel_shard_sequence offset 2m)
        for: 3m
        labels: {severity: ticket}
        annotations:
          summary: "Shard {{ $labels.shard }} on {{ $labels.node }} is more than two minutes behind."
          action: "`edgereel cluster status` says whether the replica stands still. Look at the node's disk, processor and log; if it lasts, restart the node."

  - name: edgereel-nodes
    rules:
      - alert: EdgereelUnseen
        expr: |
          avg by (cluster) (up and on (job, instance) last_over_time(edgereel_build_info[1w])) <= 0.5
            or on () absent(edgereel_build_info)
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "Half of the nodes of {{ with $labels.cluster }}cluster {{ . }}{{ else }}all clusters{{ end }}, or more, do not answer Prometheus."
          action: "`edgereel cluster status` asks them on another way. If they answer there, mend the way from Prometheus to their `addresses.admin`: until then no other alert can be trusted."

      - alert: EdgereelNodeDown
        expr: up == 0 and on (job, instance) last_over_time(edgereel_build_info[1w])
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Node {{ $labels.node }} ({{ $labels.instance }}) does not answer."
          action: "Start it, and read the last lines of its log. If it is gone for good: `edgereel cluster decommission NODE`."

      - alert: EdgereelNodeRestarts
        expr: changes(process_start_time_seconds[1h]) > 3 and on (job, instance) edgereel_build_info
        labels: {severity: ticket}
        annotations:
          summary: "Node {{ $labels.node }} has started {{ $value }} times within an hour."
          action: "The last line of its log before each start says why it ended."

      - alert: EdgereelClockOff
        # Against the median of the cluster: Prometheus' own clock does not matter.
        expr: |
          abs(
            (edgereel_clock_seconds - timestamp(edgereel_clock_seconds))
              - on (cluster) group_left () quantile by (cluster) (0.5, edgereel_clock_seconds - timestamp(edgereel_clock_seconds))
          ) > 0.5
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The clock of {{ $labels.node }} is off by {{ $value | humanizeDuration }}. From 2 s on it leads no shard."
          action: "Repair the host's time service. If most clocks had jumped, and are right again: `edgereel cluster confirm-clocks --reason TEXT`."

      - alert: EdgereelCertificateEnds
        expr: edgereel_certificate_expiry_seconds - time() < 21 * 86400
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The certificate of {{ $labels.node }} ends in {{ $value | humanizeDuration }}."
          action: "The node's log says why it is not renewed. Without `keys.authority`, `edgereel cluster certificate` issues the next one."

      - alert: EdgereelCertificateEndsNow
        expr: edgereel_certificate_expiry_seconds - time() < 2 * 86400
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "The certificate of {{ $labels.node }} ends in {{ $value | humanizeDuration }}. Then no other node talks to it."
          action: "Stop the node and let it join again: `edgereel cluster invite --help`. Without `keys.authority`: `edgereel cluster certificate --help`."

      - alert: EdgereelBrowserCertificateEnds
        # Some are issued for a few days only, and are renewed with a third of them left.
        expr: edgereel_browser_certificate_expiry_seconds - time() < clamp_max(edgereel_browser_certificate_life_seconds / 4, 21 * 86400)
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The certificate that {{ $labels.node }} shows to browsers ends in {{ $value | humanizeDuration }}."
          action: "Have its issuer renew `browser.cert` and `browser.key`. The node takes them, or logs why not."

      - alert: EdgereelBrowserCertificateEndsNow
        expr: edgereel_browser_certificate_expiry_seconds - time() < clamp_max(edgereel_browser_certificate_life_seconds / 10, 2 * 86400)
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "The certificate that {{ $labels.node }} shows to browsers ends in {{ $value | humanizeDuration }}. Then no browser plays there."
          action: "Renew `browser.cert` and `browser.key` now."

  - name: edgereel-keys
    rules:
      - alert: EdgereelAuthorityEnds
        # Early, since every client needs the next one's certificate.
        expr: min by (cluster) (edgereel_authority_expiry_seconds) - time() < 90 * 86400
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The authority of {{ $labels.cluster }} ends in {{ $value | humanizeDuration }}."
          action: "`edgereel cluster rotate authority`, then give all clients the new file. Without `keys.authority`: `edgereel cluster certificate --help`."

      - alert: EdgereelAuthorityEndsNow
        expr: min by (cluster) (edgereel_authority_expiry_seconds) - time() < 7 * 86400
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "The authority of {{ $labels.cluster }} ends in {{ $value | humanizeDuration }}. Then no node talks to another."
          action: "`edgereel cluster rotate authority` now: it needs nodes that still trust each other."

      - alert: EdgereelTokenEnds
        # All nodes go by one record. One that is behind has not heard of the successor.
        expr: max by (cluster, role) (edgereel_token_expiry_seconds) - time() < 14 * 86400
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "A holder's last {{ $labels.role }} token for {{ $labels.cluster }} ends in {{ $value | humanizeDuration }}."
          action: "`edgereel cluster trust --json` says whose; if none fits, it is that of `cluster.json`. Hand out a new one with the same roles (`edgereel cluster token --help`), or `edgereel cluster revoke holder NAME`."

      - alert: EdgereelTokenEndsNow
        expr: max by (cluster, role) (edgereel_token_expiry_seconds{role=~"admin|operator"}) - time() < 2 * 86400
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "A holder's last {{ $labels.role }} token for {{ $labels.cluster }} ends in {{ $value | humanizeDuration }}. Then an administrator is locked out, or an operator's players are."
          action: "Replace it now. If you are locked out, make a token with `--config`, and with that one a logged one: alerts see no other."

      - alert: EdgereelKeyProviderDown
        expr: edgereel_key_provider_up == 0
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.provider }} does not unwrap the keys of {{ $labels.node }}."
          action: "`edgereel node wrap --config FILE` on the node's host says why, and what to do."

      - alert: EdgereelKeysLocked
        expr: max without (provider) (edgereel_key_provider_up) == 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "No provider unwraps the keys of {{ $labels.node }}. It runs, and would not start again."
          action: "Do not restart or upgrade the node. `edgereel node wrap --config FILE` on its host says what each provider lacks."

  - name: edgereel-disks
    rules:
      - alert: EdgereelDiskFull
        # A few minutes foretell nothing: a new node takes its first copy in them.
        expr: |
          edgereel_disk_free_bytes < 2 ^ 30
            or predict_linear(edgereel_disk_free_bytes[1h], 4 * 3600) < 2 ^ 30 and edgereel_disk_free_bytes offset 1h
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "The disk of {{ $labels.node }} is full, or will be within four hours."
          action: "Free room on it or enlarge it; `edgereel cluster drain NODE` first if the node has to stop. Below 1 GiB it leads no shard, below 256 MiB it refuses new work."

      - alert: EdgereelDiskFills
        expr: predict_linear(edgereel_disk_free_bytes[1d], 7 * 86400) < 2 ^ 30 and edgereel_disk_free_bytes offset 6h
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "The disk of {{ $labels.node }} will be full within a week."
          action: "Enlarge it, or have old journal segments moved away: `storage.archive` in its node.yaml."

      - alert: EdgereelDiskStalls
        expr: |
          histogram_quantile(0.99, sum by (cluster, region, node, instance, le) (rate(edgereel_fsync_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "One sync in a hundred takes the disk of {{ $labels.node }} {{ $value | humanizeDuration }} or longer."
          action: "Find what else writes to the disk, or replace it. `edgereel cluster drain NODE` has others lead until then."

      - alert: EdgereelDiskDamages
        expr: increase(edgereel_damaged_segments_total[1d]) > 0 or increase(edgereel_damaged_blobs_total[1d]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "Files on the disk of {{ $labels.node }} have changed by themselves."
          action: "Nothing is lost: the node takes what is damaged from the others. Test the disk and the memory of the host, and replace what is broken."

  # The counter of a game is not there before it has counted once. Then it has not
  # increased, but is new.
  - name: edgereel-games
    rules:
      - alert: EdgereelGameReturnsWrong
        expr: |
          sum by (cluster, game) (
            increase(edgereel_live_alarms_total[6h]) > 0
              or edgereel_live_alarms_total unless edgereel_live_alarms_total offset 6h
          )
        labels: {severity: page}
        annotations:
          summary: "The live version of {{ $labels.game }} does not pay as its report says."
          action: "`edgereel studio releases GAME` names the live version, `edgereel studio release GAME@VERSION` what was counted. Decide with the studio; an administrator takes it back: `edgereel studio rollback --help`."

      - alert: EdgereelCanaryTakenBack
        expr: |
          sum by (cluster, game) (
            increase(edgereel_canary_rollbacks_total[6h]) > 0
              or edgereel_canary_rollbacks_total unless edgereel_canary_rollbacks_total offset 6h
          )
        labels: {severity: ticket}
        annotations:
          summary: "The cluster has taken a canary of {{ $labels.game }} back."
          action: "`edgereel studio release GAME@VERSION` says why. Tell the studio."

      - alert: EdgereelGameFails
        expr: |
          sum by (cluster, game) (
            increase(edgereel_incidents_total[6h]) > 0
              or edgereel_incidents_total unless edgereel_incidents_total offset 6h
          )
        labels: {severity: ticket}
        annotations:
          summary: "The module of {{ $labels.game }} has failed in players' rounds."
          action: "`edgereel round list` shows the rounds that are frozen; two persons end each: `edgereel round resolve --help`. Tell the studio."

      - alert: EdgereelGameMissing
        expr: edgereel_modules{state="missing"} > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.node }} cannot load {{ $value }} games."
          action: "`edgereel cluster status` says which, and why."
