# Edgereel's alert rules. The *.test.yaml files test when each one fires.
#
# Each target needs the labels cluster, region and node; see prometheus.yaml. The severity
# is "page" if someone must act now, and "ticket" if the next working day is soon enough.
#
# A Prometheus must scrape either all nodes of a cluster, or all nodes of one region.

groups:
  - name: edgereel-players
    rules:
      # The SLO is that 99.9% of calls succeed, so the error budget is 0.001. Errors caused
      # by the caller do not count as failures.
      - record: edgereel:calls:rate2m
        # A region's calls may be committed elsewhere, so a region counts them where they arrive.
        expr: |
          sum by (cluster) (rate(edgereel_calls_total[2m])) and edgereel:regional
            or sum by (cluster) (rate(edgereel_refusals_total[2m]) or rate(edgereel_batch_operations_sum[2m]))
      - record: edgereel:failures:rate2m
        expr: |
          sum by (cluster) (rate(edgereel_refusals_total{
            effect!="not_applied",
            code!~"already_decided|key_expired|written_off|last_copy|rate_limited|too_fast|token_not_yet_valid|unknown_procedure|unreadable_request"
          }[2m]))
          or 0 * edgereel:calls:rate2m

      - alert: EdgereelErrorBudgetBurns
        # At these burn rates, a month's error budget lasts two days or five days.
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
          summary: "Cluster {{ $labels.cluster }} is failing {{ $value | humanize }} calls per second."
          action: "Run `edgereel cluster status` to find shards without a leader and unhealthy replicas. The dashboard shows the errors by code."

      - alert: EdgereelErrorBudgetLeaks
        expr: |
          avg_over_time(edgereel:failures:rate2m[3d]) > 0.001 * avg_over_time(edgereel:calls:rate2m[3d])
            and avg_over_time(edgereel:failures:rate2m[6h]) > 0.001 * avg_over_time(edgereel:calls:rate2m[6h])
            and avg_over_time(edgereel:failures:rate2m[6h]) * 6 * 3600 > 10
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "More than 0.1% of the calls to cluster {{ $labels.cluster }} failed in the last three days."
          action: "Find the rising error code on the dashboard, then search the nodes' logs for it."

      - alert: EdgereelTrafficLimited
        expr: sum by (cluster, limit) (rate(edgereel_limited_total[5m])) > 10
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "Cluster {{ $labels.cluster }} refuses {{ $value | humanize }} calls or connections per second ({{ $labels.limit }})."
          action: "Run `edgereel cluster throttled` to see who is blocked. If the traffic is legitimate, raise that limit in node.yaml and run `edgereel node reload`."

      - alert: EdgereelNobodyPlays
        # Leaders count the steps, so a region's count also stops if its busy shards are led elsewhere.
        expr: |
          sum by (cluster) (rate(edgereel_steps_total[1h] offset 10m)) > 1
            unless sum by (cluster) (rate(edgereel_steps_total[5m])) > 0
            unless on (cluster) (
              max_over_time(edgereel_shard_leads[70m]) == 1 and on (cluster) edgereel:regional
                unless on (cluster, shard) edgereel_shard_leads == 1
                unless on (cluster, shard) max by (cluster, shard) (changes(edgereel_shard_sequence[5m])) == 0
            )
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "Play has stopped in cluster {{ $labels.cluster }}. The previous rate was {{ $value | humanize }} steps per second."
          action: "Run `edgereel doctor`. If the cluster is healthy, open a game as a player would, and check the path from players to the nodes: DNS, certificates, load balancers and the operator's site."

  - name: edgereel-shards
    rules:
      # This series exists if the targets are in one region, and know of running nodes that are
      # not scraped, unless those can only be edges. A missing leader or replica is then no sign of a fault.
      - record: edgereel:regional
        expr: |
          count by (cluster) (count by (cluster, region) (last_over_time(edgereel_build_info[1d]))) == 1
            and max by (cluster) (edgereel_members{state="alive"}) > count by (cluster) (edgereel_build_info)
            unless on (cluster) count by (cluster, shard) (edgereel_shard_voters) >= max by (cluster, shard) (edgereel_shard_voters > 2)

      - alert: EdgereelNoLeader
        # If replicas still apply operations, there is a leader that Prometheus cannot
        # scrape. The range keeps a shard whose voters are all down while other shards run.
        expr: |
          max by (cluster, shard) (
            last_over_time(edgereel_shard_sequence[1d]) unless on (cluster) edgereel:regional
              or edgereel_shard_has_leader unless edgereel_replica_differs == 1
          )
            and on (cluster) edgereel_shard_sequence
            unless on (cluster, shard) edgereel_shard_leads == 1
            unless on (cluster, shard) (edgereel_shard_has_leader == 1 and on (cluster) edgereel:regional)
            unless on (cluster, shard) changes(edgereel_shard_sequence[1m]) > 0
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "Shard {{ $labels.shard }} of cluster {{ $labels.cluster }} has no leader that the scraped nodes can reach, so they cannot serve its wallets."
          action: "Run `edgereel cluster status` to find the unreachable nodes. Start them or repair the network. The shard resumes automatically once it has a quorum. Only if the quorum is permanently lost, see `edgereel cluster recover --help`."

      - alert: EdgereelCutOffFromRegistry
        # Only a voter that still serves wallets counts. Without any quorum, EdgereelNoLeader fires.
        expr: |
          max by (cluster, region) (
            edgereel_registry_has_leader and on (cluster, node) edgereel_shard_has_leader == 1
          ) == 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "Region {{ $labels.region }} of cluster {{ $labels.cluster }} keeps playing, but reaches no leader of the registry. It cannot pay jackpots, or learn of revocations and releases."
          action: "Run `edgereel cluster status` there, and repair the links to the other areas. Until then, run `edgereel studio halt` where it reaches that region, if you have to halt a game."

      - alert: EdgereelQuorumAtRisk
        # A shard without a verdict counts too, unless its leader may be in a region that is not scraped.
        expr: |
          min by (cluster, shard) (edgereel_shard_failure_tolerance) < 1
            or max by (cluster, shard) (edgereel_shard_voters)
              unless on (cluster, shard) edgereel_shard_failure_tolerance
              unless on (cluster) edgereel:regional
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "Shard {{ $labels.shard }} of cluster {{ $labels.cluster }} may not survive the loss of another voter."
          action: "Run `edgereel doctor` to find the unhealthy voter or link, and stop no other voter. If a disk is lost, see `edgereel cluster invite --help`."

      # The leaders also report a voter that has no target, such as a pod that cannot be scheduled.
      - record: edgereel:voter_healthy
        expr: min by (cluster, node) (label_replace(edgereel_shard_voter_healthy, "node", "$1", "voter", "(.*)"))

      - alert: EdgereelVoterUnhealthy
        # The average keeps the alert active while a crashing voter is briefly back.
        expr: avg_over_time(edgereel:voter_healthy[5m]) < 0.5 and edgereel:voter_healthy
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "Voter {{ $labels.node }} of cluster {{ $labels.cluster }} is down, keeps crashing or cannot keep up."
          action: "Run `edgereel doctor` for the cause, and read the end of the voter's log. Silence this alert before you stop a voter for more than five minutes."

      - alert: EdgereelRegionAtRisk
        expr: |
          count by (cluster) (edgereel_shard_needed_regions > 0 and edgereel_shard_failure_tolerance > 0)
            and (count by (cluster) (count by (cluster, region) (edgereel_shard_voters)) > 1 or edgereel:regional)
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "The loss of one region would stop {{ $value }} shards of cluster {{ $labels.cluster }}."
          action: "Run `edgereel doctor`. Repair the unhealthy voter, or replace a voter of the region that has too many votes with one in another region."

      - alert: EdgereelReplicaDiffers
        expr: edgereel_replica_differs == 1
        labels: {severity: page}
        annotations:
          summary: "Shard {{ $labels.shard }} on {{ $labels.node }} has diverged from the other replicas and stopped."
          action: "Run `edgereel cluster status` for details. The node normally replaces its replica automatically after three minutes. If no majority of replicas agrees, the shard stays stopped until you choose the correct one; see `edgereel cluster keep-copy --help`. Afterwards, run `edgereel ledger verify`."

      - alert: EdgereelReplicaBehind
        expr: |
          edgereel_shard_sequence
            < on (cluster, shard) group_left () max by (cluster, shard) (edgereel_shard_sequence offset 2m)
        for: 3m
        labels: {severity: ticket}
        annotations:
          summary: "Shard {{ $labels.shard }} on {{ $labels.node }} is more than two minutes behind."
          action: "Run `edgereel doctor` to see whether the replica is gaining, and whether a link or the node holds it back. Do not restart a node that is gaining."

  - name: edgereel-nodes
    rules:
      # A target is a node if the chart labels it as one, or if a node has responded under its name
      # or at its address. A node's old address does not count once it responds at a new one.
      - record: edgereel:node_up
        expr: |
          (
            up{job="edgereel", component=~"voter|edge"}
              or up{node!=""} and on (job, cluster, node) last_over_time(edgereel_build_info[1w])
              or up and on (job, instance) last_over_time(edgereel_build_info[1w])
          ) unless (up{node!=""} == 0 and on (job, cluster, node) edgereel_build_info)

      - alert: EdgereelUnseen
        # One node can be half of a region or all of it, and replacing its pod must not page.
        expr: |
          avg by (cluster) (edgereel:node_up) <= 0.5 and count by (cluster) (edgereel:node_up == 0) > 1
            or max by (cluster) (max_over_time(edgereel:node_up[3m])) == 0
            or on () absent_over_time(edgereel_build_info[3m])
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "Prometheus cannot scrape at least half of the nodes of {{ with $labels.cluster }}cluster {{ . }}{{ else }}all clusters{{ end }}."
          action: "Run `edgereel cluster status`. If the nodes respond, Prometheus cannot reach `addresses.admin`: check routes and firewalls. Other alerts are unreliable until this is fixed."

      - alert: EdgereelNodeDown
        expr: edgereel:node_up == 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Node {{ $labels.node }} ({{ $labels.instance }}) is not responding."
          action: "Read the end of the node's log, and start the node. If a voter is permanently lost, replace it in the same region or a new one; see `edgereel cluster invite --help`."

      - alert: EdgereelNodeUnreachable
        # Such a voter is ready, replicates and is scraped, so no other alert fires.
        expr: count by (cluster, peer) (rate(edgereel_peer_address_failures_total[2m]) > 0)
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Node {{ $labels.peer }} of cluster {{ $labels.cluster }} is running, but {{ $value }} voters cannot reach its address."
          action: "Check the load balancer, firewall and DNS name in front of the node, for both UDP and TCP. It still votes, but does not lead while a majority cannot reach it."

      - alert: EdgereelLinkLossy
        # The average keeps the alert active while the loss hovers around the node's threshold.
        expr: avg_over_time(edgereel_link_lossy[10m]) > 0.5 and edgereel_link_lossy
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The link from {{ $labels.node }} to {{ $labels.peer }} in cluster {{ $labels.cluster }} keeps losing packets."
          action: "Run `edgereel doctor` for the link's figures. If it sends at its full bandwidth, add more. Otherwise check the route and the receiving host for dropped UDP packets."

      - alert: EdgereelNodeRestarts
        # An edge that the autoscaler stopped had no target meanwhile, so it has fewer samples.
        expr: |
          changes(process_start_time_seconds[1h]) > 3 and on (job, instance) edgereel_build_info
            unless count_over_time(up{job="edgereel", component="edge"}[1h]) + 3
              < on (cluster, region) group_left () max by (cluster, region) (count_over_time(up{job="edgereel"}[1h]))
        labels: {severity: ticket}
        annotations:
          summary: "Node {{ $labels.node }} has started {{ $value }} times within an hour."
          action: "Read the last log line before each restart to see why the node exited."

      - alert: EdgereelClocksDisagree
        # The nodes measure this themselves, so it also works with a region down or a Prometheus per region.
        expr: max by (cluster) (edgereel_clock_skew_seconds) > 2
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "Two clocks in {{ $labels.cluster }} are {{ $value | humanizeDuration }} apart. Play stops if no quorum of voters is within 10 s."
          action: "Run `edgereel doctor` to find the wrong clock, and fix time synchronisation on its host."

      - alert: EdgereelClockOff
        # Clocks are compared with the cluster's median, so Prometheus's own clock does not
        # matter. Only a region with too few nodes for a median relies on it.
        expr: |
          abs(
            (edgereel_clock_seconds - timestamp(edgereel_clock_seconds))
              - on (cluster) group_left () (
                0 * edgereel:regional and count by (cluster) (edgereel_clock_seconds) < 3
                  or quantile by (cluster) (0.5, edgereel_clock_seconds - timestamp(edgereel_clock_seconds))
              )
          ) > 0.5
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The clock of {{ $labels.node }} is off by {{ $value | humanizeDuration }}. At 10 s, the node stops leading shards."
          action: "Fix time synchronisation on the host. If most clocks jumped and are correct again, run `edgereel cluster confirm-clocks --reason TEXT`."

      - alert: EdgereelCertificateEnds
        expr: edgereel_certificate_expiry_seconds - time() < 21 * 86400
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The certificate of {{ $labels.node }} expires in {{ $value | humanizeDuration }}."
          action: "Check the node's log for the reason that renewal fails. If `keys.authority` is not set, renew manually with `edgereel cluster certificate`."

      - alert: EdgereelCertificateEndsNow
        expr: edgereel_certificate_expiry_seconds - time() < 2 * 86400
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "The certificate of {{ $labels.node }} expires in {{ $value | humanizeDuration }}. Other nodes will then reject its connections."
          action: "Stop the node and rejoin it; see `edgereel cluster invite --help`. If `keys.authority` is not set, see `edgereel cluster certificate --help`."

      - alert: EdgereelBrowserCertificateEnds
        # The threshold scales with the lifetime, because short-lived certificates are
        # normally renewed when a third of it remains.
        expr: edgereel_browser_certificate_expiry_seconds - time() < clamp_max(edgereel_browser_certificate_life_seconds / 4, 21 * 86400)
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The browser certificate of {{ $labels.node }} expires in {{ $value | humanizeDuration }}."
          action: "Renew `browser.cert` and `browser.key` with their issuer. The node reloads them automatically and logs any error."

      - alert: EdgereelBrowserCertificateEndsNow
        expr: edgereel_browser_certificate_expiry_seconds - time() < clamp_max(edgereel_browser_certificate_life_seconds / 10, 2 * 86400)
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "The browser certificate of {{ $labels.node }} expires in {{ $value | humanizeDuration }}. Browsers will then refuse to connect."
          action: "Renew `browser.cert` and `browser.key` now."

  - name: edgereel-keys
    rules:
      - alert: EdgereelAuthorityEnds
        # This fires early because every client needs the new CA certificate.
        expr: min by (cluster) (edgereel_authority_expiry_seconds) - time() < 90 * 86400
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The CA of {{ $labels.cluster }} expires in {{ $value | humanizeDuration }}."
          action: "Run `edgereel cluster rotate authority`, then distribute the new CA certificate to all clients. If `keys.authority` is not set, see `edgereel cluster certificate --help`."

      - alert: EdgereelAuthorityEndsNow
        expr: min by (cluster) (edgereel_authority_expiry_seconds) - time() < 7 * 86400
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "The CA of {{ $labels.cluster }} expires in {{ $value | humanizeDuration }}. Nodes will then reject each other's connections."
          action: "Run `edgereel cluster rotate authority` now. Rotation is not possible after the CA expires."

      - alert: EdgereelTokenEnds
        # All nodes report from the same trust record. Use the maximum, because a lagging
        # node may not know of a replacement token yet.
        expr: max by (cluster, role) (edgereel_token_expiry_seconds) - time() < 14 * 86400
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "A holder's last {{ $labels.role }} token for {{ $labels.cluster }} expires in {{ $value | humanizeDuration }}."
          action: "Find the token's holder with `edgereel cluster trust --json`. If none matches, it is the token in `cluster.json`. Issue a new token with the same roles (`edgereel cluster issue-token --help`), or run `edgereel cluster revoke holder NAME` if it is no longer needed."

      - alert: EdgereelTokenEndsNow
        expr: max by (cluster, role) (edgereel_token_expiry_seconds{role=~"admin|operator"}) - time() < 2 * 86400
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "A holder's last {{ $labels.role }} token for {{ $labels.cluster }} expires in {{ $value | humanizeDuration }}. An administrator or an operator's players will then be locked out."
          action: "Replace the token now. If you are locked out, run `edgereel cluster issue-token` with `--config` on a voter's host. Expiry alerts do not track a token issued this way, so use it only to issue a second token through the cluster."

      - alert: EdgereelKeyProviderDown
        expr: edgereel_key_provider_up == 0
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.provider }} cannot decrypt the keys of {{ $labels.node }}."
          action: "Run `edgereel node wrap --config FILE` on the node's host to see the provider's error."

      - alert: EdgereelKeysLocked
        expr: max without (provider) (edgereel_key_provider_up) == 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "No key provider can decrypt the keys of {{ $labels.node }}. The node is running, but would fail to restart."
          action: "Do not restart or upgrade the node. Run `edgereel node wrap --config FILE` on its host to see each provider's error."

      - alert: EdgereelFileUnusable
        expr: edgereel_file_unusable == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.node }} could not load the files of {{ $labels.setting }} again."
          action: "Do not restart the node. Run `edgereel doctor`, and correct the file or its mount. The node's log has the error."

      - alert: EdgereelLogBlocked
        expr: edgereel_outside_failing{what="log"} == 1 or ignoring (what) rate(edgereel_log_dropped_lines_total[5m]) > 0
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "The log of {{ $labels.node }} is blocked or loses lines."
          action: "Check the program or disk that takes the node's standard output. Play is not affected."

  - name: edgereel-disks
    rules:
      - alert: EdgereelDiskFull
        # The prediction needs an hour of data, because a new node's initial sync distorts
        # the trend. It ends when the node stops.
        expr: |
          edgereel_disk_free_bytes < 2 ^ 30
            or predict_linear(edgereel_disk_free_bytes[1h], 4 * 3600) < 2 ^ 30 and edgereel_disk_free_bytes offset 1h and edgereel_disk_free_bytes
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "The disk of {{ $labels.node }} is full, or will be within four hours."
          action: "Free up disk space or enlarge the disk. If you must stop the node, run `edgereel cluster drain NODE` first. A node stops leading shards below 1 GiB of free space, and rejects new work below 256 MiB."

      - alert: EdgereelDiskFills
        expr: predict_linear(edgereel_disk_free_bytes[1d], 7 * 86400) < 2 ^ 30 and edgereel_disk_free_bytes offset 6h and edgereel_disk_free_bytes
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "The disk of {{ $labels.node }} will be full within a week."
          action: "Enlarge the disk, or set `storage.archive` in node.yaml to move old journal segments elsewhere."

      - alert: EdgereelDiskStalls
        expr: |
          histogram_quantile(0.99, sum by (cluster, region, node, instance, le) (rate(edgereel_fsync_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The p99 fsync latency on {{ $labels.node }} is {{ $value | humanizeDuration }}."
          action: "Check for other processes that write to the disk, or replace it. Meanwhile, run `edgereel cluster drain NODE` to move leadership to other nodes."

      - alert: EdgereelDiskDamages
        expr: increase(edgereel_damaged_segments_total[1d]) > 0 or increase(edgereel_damaged_blobs_total[1d]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.node }} has found corrupt files on its disk."
          action: "The node repairs corrupt files from other replicas. Test the host's disk and memory, and replace any faulty hardware."

      - alert: EdgereelStateBudgetFills
        expr: max by (cluster, operator) (edgereel_state_budget_used_ratio) > 0.5
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The open rounds of {{ $labels.operator }} take {{ $value | humanizePercentage }} of its budget in a shard of {{ $labels.cluster }}."
          action: "Ask the operator to set or shorten its term for abandoned rounds (`--abandoned-after`), or to resolve them. At 100%, its games with bonus rounds take no new rounds in that shard."

      - alert: EdgereelHistoryLost
        expr: max by (cluster, shard) (edgereel_journal_lost_operations) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "No voter has {{ $value }} old operations of shard {{ $labels.shard }}."
          action: "Run `edgereel doctor` for the range. Put the segments back from a backup or an old disk, or write them off."

      - alert: EdgereelKeyFilesFailing
        expr: edgereel_key_files_failing == 1
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.node }} cannot read all idempotency keys of shard {{ $labels.shard }}."
          action: "While this node leads the shard, new payments and player blocks may be refused. Check its free disk space, and its log for the missing file."

      - alert: EdgereelHistoryFetchStalled
        expr: edgereel_journal_missing_operations > edgereel_journal_lost_operations and delta(edgereel_journal_missing_operations[15m]) >= 0
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.node }} is making no progress in fetching the history of shard {{ $labels.shard }}."
          action: "Check the node's free disk space, its archive and its log."

      - alert: EdgereelPruningFailing
        expr: max by (cluster, shard) (edgereel_pruning_failing) == 1
        for: 6h
        labels: {severity: ticket}
        annotations:
          summary: "Shard {{ $labels.shard }} keeps history past the retention term, without a legal hold."
          action: "Run `edgereel ledger retention show` to see what holds it back. Play is not affected."

      - alert: EdgereelArchiveFailing
        expr: edgereel_archive_failing == 1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.node }} cannot reach its journal archive or write to it."
          action: "Check that the archive is mounted or reachable, and its credentials. The node's log has the error. Old records may be unreadable, and the journals grow past `storage.local_bytes`."

      - alert: EdgereelProofsUnavailable
        expr: edgereel_merkle_tree_failing == 1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.node }} cannot extend the Merkle tree of shard {{ $labels.shard }}, so it signs no checkpoints or proofs."
          action: "Run `edgereel doctor` for lost history, a failing archive or a voter that is down. The node's log has the error. Play is not affected."

  # Every voter with a backup target reports what it last read there, so the rules take the
  # newest time. A time of 0 means never. A cluster without a target has no such series.
  - name: edgereel-backups
    rules:
      # A restore reads one target, so one voter's target must have all shards.
      - record: edgereel:backup_restore_point:seconds
        expr: max by (cluster) (min by (cluster, node) (edgereel_backup_restore_point_seconds))

      - alert: EdgereelClusterReplaced
        expr: max by (cluster) (edgereel_backup_cluster_replaced) > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.cluster }} refuses writes, because a restored cluster has taken over or it is behind its own backup."
          action: "Run `edgereel doctor` to see why. After a takeover, send clients to the new cluster and shut this one down, or undo a mistaken one with `edgereel backup declare`. A cluster that is behind its backup may be a copy of one that still runs, so restore only if the data is lost."

      - alert: EdgereelUndeclaredSuccessor
        expr: max by (cluster) (edgereel_backup_undeclared_successors) > 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "The ledger of {{ $labels.cluster }} was restored as another cluster, and both can pay out the same money."
          action: "Run `edgereel doctor` to see which one, and declare its role with `edgereel backup declare`. It may be a test copy, and declaring it a takeover stops this cluster."

      - alert: EdgereelBackupStale
        expr: time() - (edgereel:backup_restore_point:seconds > 0) > 300
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "The backup of {{ $labels.cluster }} lacks the last {{ $value | humanizeDuration }}."
          action: "Run `edgereel doctor` to see the error. Check the target's network, credentials and free space. Play continues, and the backup catches up automatically."

      - alert: EdgereelBackupMissing
        expr: edgereel:backup_restore_point:seconds == 0
        for: 15m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.cluster }} has a backup target, but its voters find no backup there that can be restored."
          action: "Run `edgereel doctor` to see the error. Check that the directory or bucket in `backup.target` exists, and that the voters may read and write it."

      - alert: EdgereelBackupFailing
        expr: max by (cluster, region, node) (edgereel_backup_failing or edgereel_backup_lineage_failing) > 0
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.node }} cannot read or write the backup."
          action: "Run `edgereel doctor` to see the node's error. Fix it even if the backup is current, because this node may have to take over the upload."

      - alert: EdgereelBackupIncomplete
        expr: min by (cluster) (max by (cluster, shard) (edgereel_backup_history_complete)) == 0
        for: 1d
        labels: {severity: ticket}
        annotations:
          summary: "The backup of {{ $labels.cluster }} still lacks old journal segments or game modules."
          action: "The first upload of a long history can take days. Otherwise run `edgereel doctor` to find an unavailable archive or a lost segment."

      - alert: EdgereelDrillFailed
        expr: max by (cluster) (edgereel_backup_last_drill_seconds) > max by (cluster) (edgereel_backup_last_passed_drill_seconds)
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "The last restore drill of {{ $labels.cluster }} failed, so the backup may be unusable."
          action: "Read the drill's report, which names the failed check. Fix the cause, run `edgereel backup now`, and repeat the drill."

      - alert: EdgereelDrillStale
        # A daily drill may be missed once.
        expr: time() - (max by (cluster) (edgereel_backup_last_passed_drill_seconds) > 0) > 50 * 3600
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "No restore drill of {{ $labels.cluster }} has passed for {{ $value | humanizeDuration }}."
          action: "Read the log of `edgereel-drill.service` or of the drill's CronJob. A drill that cannot start, or cannot write to the target, records no result."

      - alert: EdgereelDrillNeverRun
        expr: max by (cluster) (edgereel_backup_last_drill_seconds) == 0
        for: 26h
        labels: {severity: ticket}
        annotations:
          summary: "The backup of {{ $labels.cluster }} has never been tested."
          action: "Enable `edgereel-drill.timer` or the chart's CronJob; see `edgereel backup drill --help`."

  # A game's counter does not exist until its first increment, which increase() misses.
  # These rules therefore also match new series.
  - name: edgereel-games
    rules:
      - alert: EdgereelGameReturnsWrong
        expr: |
          sum by (cluster, game) (
            increase(edgereel_live_alarms_total[6h]) > 0
              or edgereel_live_alarms_total unless edgereel_live_alarms_total offset 6h
          )
            or max by (cluster, game) (edgereel_rtp_alarm)
        labels: {severity: page}
        annotations:
          summary: "The payouts of the live version of {{ $labels.game }} do not match its release report."
          action: "Find the live version with `edgereel studio releases GAME`, and the evidence with `edgereel studio show GAME@VERSION`. Decide with the studio whether an administrator should roll it back or clear the alarm; see docs/operate/monitoring.md#respond-to-an-rtp-alarm."

      - alert: EdgereelModeSuspended
        expr: max by (cluster, game, version, mode) (edgereel_mode_suspended)
        labels: {severity: page}
        annotations:
          summary: "Mode {{ $labels.mode }} of {{ $labels.game }}@{{ $labels.version }} overpays, and takes no new rounds."
          action: "Read the evidence with `edgereel studio show GAME@VERSION`, and inform the studio. The mode stays closed until an administrator replaces the version or clears the alarm; see docs/operate/monitoring.md#respond-to-an-rtp-alarm."

      - alert: EdgereelCanaryTakenBack
        expr: |
          sum by (cluster, game) (
            increase(edgereel_canary_rollbacks_total[6h]) > 0
              or edgereel_canary_rollbacks_total unless edgereel_canary_rollbacks_total offset 6h
          )
        labels: {severity: ticket}
        annotations:
          summary: "A canary release of {{ $labels.game }} was rolled back automatically."
          action: "Run `edgereel studio show GAME@VERSION` to see the reason, and inform the studio."

      - alert: EdgereelGameFails
        expr: |
          sum by (cluster, game) (
            increase(edgereel_incidents_total[6h]) > 0
              or edgereel_incidents_total unless edgereel_incidents_total offset 6h
          )
        labels: {severity: ticket}
        annotations:
          summary: "The module of {{ $labels.game }} has failed in players' rounds."
          action: "Find the frozen rounds with `edgereel round list`. Two approvers must resolve each one; see `edgereel round resolve --help`. Inform the studio."

      - alert: EdgereelGameMissing
        expr: edgereel_modules{state="missing"} > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.node }} cannot load {{ $value }} games."
          action: "Run `edgereel cluster status` to see which games are affected and why."

  - name: edgereel-seamless
    rules:
      - alert: EdgereelCasinoWalletFails
        expr: |
          sum by (cluster, operator) (rate(edgereel_seamless_calls_total{result="failed"}[5m]))
            > 0.1 * sum by (cluster, operator) (rate(edgereel_seamless_calls_total[5m]))
        for: 6m
        labels: {severity: page}
        annotations:
          summary: "More than a tenth of the calls from {{ $labels.cluster }} to the wallet of {{ $labels.operator }} fail."
          action: "Read the cause in the voters' logs, test the wallet with `edgereel operator test-wallet`, and tell the casino. Other operators are not affected."

      - alert: EdgereelCasinoWalletNotConfigured
        expr: edgereel_seamless_wallet_configured == 0 unless edgereel_seamless_outbox_held == 1
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.node }} cannot call the wallet of {{ $labels.operator }}, so the shards that it leads refuse those bets."
          action: "Add the operator to `seamless_wallets` in the voter's node.yaml, check that the node can read `key_file` and `ca_file`, and run `edgereel node reload`."

      - alert: EdgereelOutboxStuck
        expr: max by (cluster, operator) (edgereel_outbox_oldest_seconds{status="pending"}) > 300
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "The wallet of {{ $labels.operator }} has not acknowledged a transaction from {{ $labels.cluster }} for {{ $value | humanizeDuration }}."
          action: "Run `edgereel operator outbox` to see the money that players are owed, and tell the casino. The items are retried until it acknowledges them."

      - alert: EdgereelOutboxNeedsStaff
        expr: sum by (cluster, operator, status) (edgereel_outbox_items{status=~"refused|in_doubt"}) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.operator }} has {{ $value }} outbox items with the status {{ $labels.status }} in {{ $labels.cluster }}."
          action: "List them with `edgereel operator outbox`. Have the casino fix the cause of a refusal, and run `edgereel operator reconcile` for a bet in doubt. Two approvers end an item with `edgereel operator settle`."

      - alert: EdgereelOutboxHeld
        expr: max by (cluster, operator) (edgereel_seamless_outbox_held) == 1
        for: 15m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.cluster }} was restored or recovered, and takes no bets for {{ $labels.operator }}."
          action: "Once the old cluster has stopped, give each voter its `seamless_wallets` and run `edgereel operator set OPERATOR --resume-outbox`. Silence the alert for a test copy."

  - name: edgereel-jackpots
    rules:
      - alert: EdgereelJackpotWinnerWaiting
        expr: max by (cluster) (edgereel_jackpot_claim_wait_seconds) > 30
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "A round in {{ $labels.cluster }} has waited {{ $value | humanizeDuration }} for a jackpot's decision."
          action: "Run `edgereel doctor`, and restore the registry's quorum. The prize is then paid without further action."

      - alert: EdgereelJackpotFrozen
        expr: max by (cluster) (edgereel_jackpot_age_seconds) > 30
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "The pots that {{ $labels.cluster }} shows are {{ $value | humanizeDuration }} old."
          action: "Run `edgereel doctor` to find the shard, registry or node that cannot be reached. Rounds still contribute and can win."

      - alert: EdgereelJackpotsHeld
        expr: max by (cluster, operator) (edgereel_jackpots_held) == 1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.cluster }} was restored or recovered, and the jackpots of {{ $labels.operator }} take no rounds."
          action: "Check the pots with `edgereel operator jackpots list`, and run `edgereel operator set OPERATOR --resume-jackpots`. Silence the alert for a test copy."

  - name: edgereel-analytics
    rules:
      - alert: EdgereelAnalyticsLagging
        expr: max by (cluster, sink) (min by (cluster, sink, shard) (edgereel_analytics_lag_seconds)) > 900
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The sink {{ $labels.sink }} of {{ $labels.cluster }} is more than 15 minutes behind."
          action: "Run `edgereel analytics status` to see the cause. The sink catches up by itself once that is fixed."

      - alert: EdgereelAnalyticsRepeating
        expr: max by (cluster, sink) (increase(edgereel_analytics_repeats_total[6h])) > 2.5
        labels: {severity: ticket}
        annotations:
          summary: "The sink {{ $labels.sink }} of {{ $labels.cluster }} keeps losing its data."
          action: "Check the sink's storage. For Redis, raise `maxmemory` or lower `max_length`, and use the policy `noeviction`."

      - alert: EdgereelAnalyticsDeadLetters
        expr: max by (cluster, sink) (edgereel_analytics_dead_letters) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The sink {{ $labels.sink }} of {{ $labels.cluster }} has events that its receiver rejected."
          action: "Run `edgereel analytics deliveries --webhook NAME --dead-letters`, repair the receiver, and send them with `edgereel analytics redeliver`."

      - alert: EdgereelAnalyticsDown
        expr: max by (cluster) (up{job="edgereel-analytics"}) == 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "No analytics service of {{ $labels.cluster }} is running."
          action: "Start `edgereel analytics run`. It continues where it stopped, and play is not affected."
