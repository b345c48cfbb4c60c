import { plural } from "../common/format";
import { State } from "../common/parts";
import type { Release } from "./schema";

export const states = [
  "draft",
  "checked",
  "needs_review",
  "rejected",
  "approved",
  "canary",
  "live",
  "rolled_back",
  "retired",
];

/** The words for a release's state. A canary's include its share. */
export function stateName(state: string, shareX10000 = 0): string {
  return state === "canary" && shareX10000 > 0 ? `canary for ${shareX10000 / 100} %` : state.replace("_", " ");
}

export function ReleaseState({ release: { state, check, canaryShareX10000, pinned } }: { release: Release }) {
  if (state === "needs_review") return <State tone="held">needs review</State>;
  if (!check) return <>{stateName(state, canaryShareX10000) + (pinned ? ", pinned" : "")}</>;
  const minutes = Math.ceil(Number(check.remainingMs) / 60_000);
  return (
    <>
      checking on {check.node}: {check.stage}
      {minutes > 0 && `, about ${plural(minutes, "minute")} left`}
    </>
  );
}
