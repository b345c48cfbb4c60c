// Says what a round cost and what became of its money, in the same words on every page.

import type { RoundRecord } from "@edgereel/client";
import { isUndelivered } from "@edgereel/client/game";
import type { Amount } from "@edgereel/client/page";
import type { Tone } from "../common/parts";
import { type TextKey, t } from "../play/texts";

export { isUndelivered };

type Money = (minor: Amount) => string;
type Ending = Omit<NonNullable<RoundRecord["ending"]>, "timeMs">;

export const roundNumberOf = (round: string) => round.slice(round.lastIndexOf("-") + 1);

export const describeCost = (round: RoundRecord, money: Money) => (round.free ? t("free") : money(round.costMinor));

/** Returns undefined if the round has nothing to pay. */
export function paymentOf({ paidMinor, resolution, delivery }: Ending): { tone: Tone; text: TextKey } | undefined {
  const cancelled = resolution === "refund";
  if (!paidMinor && !cancelled) return undefined;
  if (delivery === "refused") return { tone: "act", text: "paymentRefused" };
  if (delivery === "settled") return { tone: "none", text: "paymentSettled" };
  if (isUndelivered(delivery)) return { tone: "held", text: "paymentPending" };
  return { tone: "good", text: cancelled ? "paymentRefunded" : "paymentPaid" };
}

/** Says in a few words what is unusual about a round's end, or returns "". */
export function noteOf(ending: Ending): string {
  const payment = paymentOf(ending);
  const how = ending.resolution && t(ending.resolution === "refund" ? "refunded" : "resolved");
  return [how, payment && payment.tone !== "good" && t(payment.text)].filter(Boolean).join(", ");
}

export function describeReturn(ending: Ending | undefined, money: Money): string {
  if (!ending) return t("open");
  const note = noteOf(ending);
  return note ? `${money(ending.paidMinor)} (${note})` : money(ending.paidMinor);
}
