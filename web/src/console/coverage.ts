import type { StatusResponse } from "./schema";

/** Returns the ids of the cluster's shards that `shown` lacks. */
export function missingShards(statuses: StatusResponse[], shown: { shard: number }[]): number[] {
  const known = new Set(statuses.flatMap((s) => s.shardIds));
  return [...known].filter((id) => !shown.some((s) => s.shard === id)).sort((a, b) => a - b);
}

/** Returns a warning if `shown` lacks one of the cluster's shards, or "" if it is complete. */
export function leftOut(statuses: StatusResponse[], shown: { shard: number }[]): string {
  const missing = missingShards(statuses, shown);
  if (missing.length > 1) return `Shards ${missing.join(", ")} are missing because no node returned their data.`;
  return missing.length > 0 ? `Shard ${missing[0]} is missing because no node returned its data.` : "";
}
