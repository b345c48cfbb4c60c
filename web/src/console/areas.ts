import { groupBy } from "./api";
import { backupOf } from "./backup";
import type { GetBackupResponse, StatusResponse } from "./schema";

const distinct = <T>(items: T[]) => [...new Set(items)];

/** Describes each area by the rules of `edgereel cluster status`. */
export function areasOf(answers: StatusResponse[], backups: GetBackupResponse[]) {
  const members = answers.flatMap((a) => a.members);
  const areaOf = (node: string) => members.find((m) => m.node === node && m.area)?.area ?? "";
  const isAlive = (node: string) =>
    answers.some((a) => a.node === node) || members.some((m) => m.node === node && m.state === "alive");
  const replicas = answers.flatMap((a) => a.shards);
  const listed = answers.flatMap((a) => a.areas);
  const registry = answers.toSorted((a, b) => Number(b.registry?.registrySeq) - Number(a.registry?.registrySeq));
  const groups = [
    ...groupBy(replicas, (r) => r.shard).map(([shard, all]) => ({ shard, ...(all.find((r) => r.health) ?? all[0]) })),
    { shard: 0, ...(registry.find((a) => a.registry?.health) ?? registry[0])?.registry },
  ];
  return distinct(members.flatMap((m) => m.area || []))
    .sort()
    .map((area) => {
      const outside = (node: string) => areaOf(node) !== area;
      const shards = distinct(listed.flatMap((a) => (a.area === area ? a.shards : []))).sort((a, b) => a - b);
      const alsoStops = groups
        .filter(({ shard, voters = [], health }) => {
          const ails = (node: string) => !isAlive(node) || health?.voters.some((v) => v.node === node && v.problem);
          const left = voters.filter((node) => outside(node) && !ails(node));
          return !shards.includes(shard) && !voters.every(outside) && 2 * left.length <= voters.length;
        })
        .map((g) => g.shard);
      const brands = answers
        .flatMap((a) => a.directories)
        .flatMap((d) => (d.shards.some((s) => shards.includes(s) || alsoStops.includes(s)) ? d.brands : []));
      const own = answers.filter((a) => !outside(a.node));
      const isLinked = (a: StatusResponse) =>
        (a.registry?.leader && groups.some((g) => g.voters?.includes(a.node))) ||
        a.members.some((m) => m.state === "alive" && m.roles.includes("voter") && outside(m.node));
      const cutOff = own.length > 0 && !own.some(isLinked) && groups.at(-1)?.voters?.some(outside);
      const inside = members.filter((m) => m.area === area);
      const up = inside.some((m) => isAlive(m.node));
      const ownVoters = distinct(inside.flatMap((m) => (m.roles.includes("voter") ? m.node : [])));
      const stopped = shards.some((shard) => {
        const voters = groups.find((g) => g.shard === shard)?.voters ?? ownVoters;
        return 2 * voters.filter(isAlive).length <= voters.length;
      });
      return {
        area,
        state: cutOff ? "cut off" : !up ? "unreachable" : stopped ? "no quorum" : "connected",
        shards,
        // After a recovery, the shards of an unreachable area can run elsewhere.
        alarming: Boolean(cutOff) || (up ? stopped : shards.some((s) => !replicas.some((r) => r.shard === s))),
        alsoStops,
        brands: distinct(brands).sort(),
        backup: backupOf(backups, area, shards),
      };
    });
}
