// Says what a change to a player has done. Each sentence comes from the node's response and not from the request,
// because someone else may have acted meanwhile, and a retry returns the present state.

import { moment, plural } from "../common/format";
import type {
  BlockPlayerResponse,
  BlockRecord,
  CancelFreeRoundsResponse,
  SignOutResponse,
  UnblockPlayerResponse,
} from "./schema";

export function kindOfBlock({ selfExclusion, withdrawals }: BlockRecord): string {
  if (selfExclusion) return "self-exclusion";
  return withdrawals ? "money freeze" : "block";
}

export function blockTerms(selfExclusion: boolean, untilMs: string): [term: string, ending: string] {
  const until = `until ${moment(untilMs)} UTC`;
  if (!selfExclusion)
    return untilMs === "0"
      ? ["with no end", "Staff can lift this block."]
      : [until, "This block then ends by itself, and staff can lift it earlier."];
  if (untilMs === "0") return ["permanently", "Nobody can undo this self-exclusion."];
  return [
    `at least ${until}`,
    "Nobody can undo or shorten a self-exclusion. It does not end by itself: after its term, it lasts until staff lift it.",
  ];
}

/** A block's id is the idempotency key of the request that placed it. */
export function describeBlock({ blocks, wallets }: BlockPlayerResponse, blockId: string): string {
  const placed = blocks.find((block) => block.blockId === blockId);
  if (!placed)
    return `The block was placed, but is no longer in force. The player has ${plural(blocks.length, "block")}.`;
  const [term, ending] = blockTerms(placed.selfExclusion, placed.untilMs);
  const state = `${placed.selfExclusion ? "excluded" : "blocked"} ${term}`;
  if (wallets.length === 0)
    return `The id is ${state}, but no wallet has it. If the player has played, the id is wrong and they can still play.`;
  const others = blocks.length > 1 ? ` The player also has ${plural(blocks.length - 1, "other block")}.` : "";
  return `The player is ${state}. ${ending}${others}`;
}

export function describeLift({ blocks }: UnblockPlayerResponse, lifted: BlockRecord): string {
  const kind = kindOfBlock(lifted);
  if (blocks.some(({ blockId }) => blockId === lifted.blockId)) return `A ${kind} with this id is still in force.`;
  const left = blocks.length > 0 ? `still has ${plural(blocks.length, "block")}` : "has no other block";
  return `The ${kind} is lifted. The player ${left}.`;
}

export function describeSignOut({ wallets }: SignOutResponse): string {
  if (wallets.length === 0) return "Nobody was signed out, because no wallet has this player's id.";
  return "The player is signed out of all games. Unfinished rounds continue at the next launch.";
}

export function describeCancellation({ roundsCancelled, repeat }: CancelFreeRoundsResponse): string {
  const rounds = plural(roundsCancelled, "free round");
  return repeat ? `The grant had already been cancelled, with ${rounds} left.` : `Cancelled ${rounds}.`;
}
