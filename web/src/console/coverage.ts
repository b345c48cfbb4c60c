import type { Api } from "./api";
import type { StatusResponse } from "./schema";

/**
 * Returns a warning if `shown` may be missing a shard, or "" if it is complete. Nodes of v0.2.0 list only
 * their own shards, so a shard whose voters are all unreachable has to be inferred.
 */
export function leftOut(api: Api, statuses: StatusResponse[], shown: { shard: number }[]): string {
  const [members, replicas] = [statuses.flatMap((s) => s.members), statuses.flatMap((s) => s.shards)];
  const listed = statuses.flatMap((s) => s.shardIds ?? []);
  const known = new Set([...listed, ...replicas.map((r) => r.shard), ...members.flatMap((m) => m.leads)]);
  const missing = [...known].filter((id) => !shown.some((s) => s.shard === id)).sort((a, b) => a - b);
  if (missing.length > 0) return `Shard ${missing.join(", ")} is missing because no node returned its data.`;
  if (listed.length > 0) return "";
  const edges = new Set(members.filter((m) => String(m.roles) === "edge").map((m) => m.node));
  const silent = [...new Set([...api.site.nodes.map((n) => n.name), ...members.map((m) => m.node)])].filter(
    (name) => !edges.has(name) && !statuses.some((s) => s.node === name),
  );
  const votesElsewhere = silent.some((name) => !replicas.some((r) => r.voters.includes(name)));
  const enoughForAShard = replicas.some((r) => r.voters.length > 0 && r.voters.length <= silent.length);
  return votesElsewhere || enoughForAShard ? `No response from ${silent.join(", ")}: a shard may be missing.` : "";
}
