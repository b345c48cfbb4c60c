import { moment } from "../common/format";
import type { Tone } from "../common/parts";
import { type Api, groupBy } from "./api";
import { named } from "./metrics";
import type { GetBackupResponse, GetTelemetryResponse } from "./schema";

// These limits match the Prometheus alerts.
const backupStaleS = 300;
const drillStaleS = 50 * 3600;

function age(seconds: number): string {
  if (seconds < 120) return `${Math.max(0, Math.floor(seconds))} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 3 * 86_400) return `${Math.floor(seconds / 3600)} h`;
  return `${Math.floor(seconds / 86_400)} days`;
}

/** Returns the voters' views of the backup. A brand's auditor is not allowed to ask. */
export const readBackups = async (api: Api) =>
  api.can("cluster auditor") ? await api.each("BackupService/GetBackup") : [];

const stopsAll = (a: GetBackupResponse) => a.behind && !a.behindAreas?.length;

/** Returns a sentence that says who refuses writes and why, or "". */
export function whyFenced(answers: GetBackupResponse[]): string {
  const [successor, lacks] = [answers.find((a) => a.replacedBy)?.replacedBy, answers.find((a) => a.behind)?.behind];
  if (successor) return `The cluster refuses writes, because cluster ${successor} has taken over.`;
  const areas = [...new Set(answers.flatMap((a) => a.behindAreas ?? []))].sort();
  const who = answers.some(stopsAll) ? "The cluster" : `Area ${areas.join(" and area ")}`;
  const [refuses, is] = who.includes(" and ") ? ["refuse", "each is"] : ["refuses", "it is"];
  return lacks ? `${who} ${refuses} writes, because ${is} behind its own backup: ${lacks}.` : "";
}

/** Describes the backup of an area's shards. */
export function backupOf(answers: GetBackupResponse[], area: string, shards: number[]): [Tone, string] {
  if (answers.some((a) => stopsAll(a) || a.behindAreas?.includes(area))) return ["act", "ahead of the area"];
  const views = answers.filter((a) => a.configured);
  if (answers.length > 0 && views.length === 0) return ["held", "none"];
  const points = shards.map((shard) =>
    views.flatMap((a) => a.groups.filter((g) => g.group === shard).map((g) => Number(g.restorePointMs))),
  );
  if (points.length === 0 || points.some((all) => all.length === 0)) return ["none", "unknown"];
  const pointMS = Math.min(...points.map((all) => Math.max(...all)));
  const clocksMS = views.map((a) => Number(a.nowMs)).sort((a, b) => a - b);
  const ageS = ((clocksMS[clocksMS.length >> 1] ?? 0) - pointMS) / 1000;
  if (pointMS === 0) return ["act", "none"];
  return ageS > backupStaleS ? ["act", `stale (${age(ageS)})`] : ["good", "current"];
}

/** Describes the backup and its drill, by the nodes' clocks. The result is empty if no node has a target. */
export function backupRows(answers: GetTelemetryResponse[]) {
  const shards = groupBy(named(answers, "backup_restore_point_seconds"), (m) => m.labels.shard);
  const fenced = named(answers, "backup_cluster_replaced").some((m) => m.value > 0);
  if (shards.length === 0) return [];
  const newest = (metrics: { value: number }[]) => Math.max(0, ...metrics.map((m) => m.value));
  const clocksMS = answers.map((a) => Number(a.timeMs)).sort((a, b) => a - b);
  const nowS = (clocksMS[clocksMS.length >> 1] ?? 0) / 1000;
  const backupS = Math.min(...shards.map(([, all]) => newest(all)));
  const passedS = newest(named(answers, "backup_last_passed_drill_seconds"));

  const backupState = (): [Tone, string] => {
    if (fenced) return ["act", "the cluster or an area was replaced or is behind its backup: run edgereel doctor"];
    if (backupS === 0) return ["act", "none yet"];
    if (nowS - backupS > backupStaleS) return ["act", "stale"];
    const history = groupBy(named(answers, "backup_history_complete"), (m) => m.labels.shard);
    return history.some(([, all]) => newest(all) === 0) ? ["held", "old history is incomplete"] : ["good", "current"];
  };
  const drillState = (): [Tone, string] => {
    if (newest(named(answers, "backup_last_drill_seconds")) > passedS) return ["act", "the last drill failed"];
    if (passedS === 0) return ["held", "never run"];
    return nowS - passedS > drillStaleS ? ["held", "overdue"] : ["good", "recent"];
  };
  const row = (name: string, timeS: number, [tone, state]: [Tone, string]) => ({
    name,
    tone,
    state,
    age: timeS ? age(nowS - timeS) : "–",
    time: timeS ? moment(timeS * 1000) : "–",
  });
  return [row("Last backup", backupS, backupState()), row("Last passed drill", passedS, drillState())];
}
