// The moves that the registry allows from a release's state, as in node/registry/move.go and revision.go.

import type { Release } from "./schema";

export interface Move {
  label: string;
  /** What the administrator confirms. */
  effect: string;
  request: { to: string; acceptReport?: string } | { clearAlarm: string };
}

/** Names the other version that matters after a move to the release's present state. */
export function effectOf({ game, state, liveVersion, previousVersion }: Release): string {
  if (state === "live") return previousVersion ? `A rollback restores ${previousVersion}.` : "";
  if (state !== "rolled_back" && state !== "retired") return "";
  return liveVersion ? `The live version is ${liveVersion}.` : `No version of ${game} is live.`;
}

function describePromotion({ revises, liveVersion }: Release): string {
  if (revises) return `All players of its release get its front end and rules, in place of those of ${liveVersion}.`;
  const replaced = liveVersion ? `Version ${liveVersion} will be retired. ` : "";
  return `${replaced}New rounds use this version in every region, except at brands that pin a version.`;
}

const ifPinned = "A brand that pins this version gets no new rounds of the game until it changes the pin.";

function describeRollback({ state, revises, liveVersion, previousVersion, skippedVersion }: Release): string {
  const skipped = skippedVersion ? `, because ${skippedVersion} has been retired` : "";
  const openRounds = "Open rounds can still be finished.";
  if (revises) return `Players get the front end and rules of ${previousVersion}${skipped}.`;
  if (state === "live") return `Version ${previousVersion} becomes live again${skipped}. ${ifPinned} ${openRounds}`;
  return `The canary stops, and ${liveVersion ? `its players get ${liveVersion}` : "no version is live"}. ${openRounds}`;
}

/**
 * Returns the moves of a release or a revision, and a sentence for each that something other than its state
 * prevents. `versions` are the releases of its game, and `pushed` is true if the token has pushed it.
 */
export function movesOf(release: Release, versions: Release[], pushed: boolean) {
  const { state, revises, replaced, review } = release;
  const [moves, obstacles] = [[] as Move[], new Set<string>()];
  const offer = (from: boolean, label: string, effect: string, request: Move["request"], obstacle?: string | false) => {
    if (from) obstacle ? obstacles.add(obstacle) : moves.push({ label, effect, request });
  };
  const is = (...states: string[]) => states.includes(state);
  const others = revises ? [] : versions.filter(({ version }) => version !== release.version);
  const canary = others.find((other) => other.state === "canary");
  const inCanary = canary && `Version ${canary.version} is a canary. Promote it or roll it back first.`;
  const outdated = Boolean(review?.newComparison);
  const acceptReport = review?.newComparison || (release.unproved ? release.report : "");
  offer(
    is("checked", "needs_review", "rolled_back", "retired") || (is("approved") && outdated),
    acceptReport ? "Accept the open points and approve" : "Approve",
    "Players get it only after a further step.",
    { to: "approved", acceptReport },
    pushed && "You pushed it, so it needs a second approver.",
  );
  offer(is("draft", "needs_review") || (is("checked") && revises !== ""), "Reject", "The studio can push it again.", {
    to: "rejected",
  });
  offer(
    is("approved", "canary") && !revises,
    is("canary") ? "Change the share" : "Start a canary",
    "The cluster rolls a canary back by itself if it fails, is slow or deviates from its PAR sheet.",
    { to: "canary" },
    inCanary,
  );
  offer(is("approved", "canary") && !outdated, "Promote", describePromotion(release), { to: "live" }, inCanary);
  offer(
    is("canary", "live"),
    "Roll back",
    describeRollback(release),
    { to: "rolled_back" },
    is("live") && !release.previousVersion && "There is no earlier version to roll back to.",
  );
  offer(
    is("checked", "approved") || (is("live") && !revises) || (is("retired") && replaced),
    "Retire",
    is("live")
      ? "The game then accepts no new rounds. Open rounds can still be finished."
      : `No rollback restores it. ${release.pinned ? ifPinned : "No catalogue can pin it."}`,
    { to: "retired" },
    is("live") && inCanary,
  );
  for (const { mode } of release.alarms ?? [])
    offer(
      true,
      `Clear the alarm of mode ${mode}`,
      "The mode takes new rounds, and only those can raise the alarm again.",
      { clearAlarm: mode },
    );
  return { moves, obstacles: [...obstacles] };
}
