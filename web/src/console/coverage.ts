import type { StatusResponse } from "./schema";

/** Returns a warning if `shown` lacks one of the cluster's shards, or "" if it is complete. */
export function leftOut(statuses: StatusResponse[], shown: { shard: number }[]): string {
  const known = new Set(statuses.flatMap((s) => s.shardIds));
  const missing = [...known].filter((id) => !shown.some((s) => s.shard === id)).sort((a, b) => a - b);
  return missing.length > 0 ? `Shard ${missing.join(", ")} is missing because no node returned its data.` : "";
}
