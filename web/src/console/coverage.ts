import type { Api } from "./api";
import type { StatusResponse } from "./schema";

/**
 * Says what the figures of some shards may leave out, "" for nothing.
 * A node lists only its own shards, so one whose voters are all silent has to be inferred.
 */
export function leftOut(api: Api, statuses: StatusResponse[], shown: { shard: number }[]): string {
  const [members, replicas] = [statuses.flatMap((s) => s.members), statuses.flatMap((s) => s.shards)];
  const known = new Set([...replicas.map((r) => r.shard), ...members.flatMap((m) => m.leads)]);
  const missing = [...known].filter((id) => !shown.some((s) => s.shard === id)).sort((a, b) => a - b);
  if (missing.length > 0) return `Shard ${missing.join(", ")} is left out: no node gives its figures.`;
  const edges = new Set(members.filter((m) => String(m.roles) === "edge").map((m) => m.node));
  const silent = [...new Set([...api.site.nodes.map((n) => n.name), ...members.map((m) => m.node)])].filter(
    (name) => !edges.has(name) && !statuses.some((s) => s.node === name),
  );
  const votesElsewhere = silent.some((name) => !replicas.some((r) => r.voters.includes(name)));
  const enoughForAShard = replicas.some((r) => r.voters.length > 0 && r.voters.length <= silent.length);
  return votesElsewhere || enoughForAShard ? `No answer from ${silent.join(", ")}: a shard may be left out.` : "";
}
