import type { Tone } from "../common/parts";
import { isUndelivered } from "../round/money";
import type { ReportedRound } from "./schema";

const resolutions: Record<string, string> = {
  refund: "refunded without the player",
  pay_win_so_far: "ended without the player, win so far paid",
  play_on: "played to its end without the player",
};

export const describeResolution = (resolution: string) => resolutions[resolution] ?? resolution;

export const statusOf = (round: ReportedRound) => describeResolution(round.resolution) || round.status;

export function toneOfDelivery(delivery = ""): Tone {
  if (isUndelivered(delivery)) return delivery === "refused" ? "act" : "held";
  return delivery === "acknowledged" ? "good" : "none";
}
