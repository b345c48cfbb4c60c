// What keeps a player from playing, in sentences that support can pass on. The ledger decides each round itself.

import { moment, money } from "../common/format";
import { isLoss, limitName, limitValue } from "./limits";
import type { OperatorGetWalletResponse, PlayerLimit, Wallet } from "./schema";

export interface Obstacle {
  /** False if it refuses only some stakes or games. */
  stops: boolean;
  text: string;
}

function ofLimit({ kind, value, used, resetsAtMs, limitedIn }: PlayerLimit, wallet: Wallet): Obstacle[] {
  if (limitedIn)
    return [{ stops: true, text: `The player has a loss limit in ${limitedIn}, and needs one in ${wallet.currency}.` }];
  const limit = `The ${limitName(kind).toLowerCase()} of ${limitValue(kind, value, wallet)}`;
  const left = BigInt(value) - BigInt(used);
  if (kind === "stake_cap") return [{ stops: false, text: `${limit} refuses a round that costs more.` }];
  if ((isLoss(kind) || kind === "session_time") && left <= 0n)
    return [{ stops: true, text: `${limit} is reached. It resets at ${moment(resetsAtMs)} UTC.` }];
  if (isLoss(kind) && (wallet.seamless || left < BigInt(wallet.balanceMinor)))
    return [{ stops: false, text: `${limit} refuses a round that costs more than ${money(left, wallet)}.` }];
  return [];
}

export function obstaclesOf({ wallet, block }: OperatorGetWalletResponse): Obstacle[] {
  const found = wallet.limits.flatMap((limit) => ofLimit(limit, wallet));
  if (block?.play) found.unshift({ stops: true, text: "The player is blocked." });
  const debt = wallet.debtMinor === "0" ? "" : ` Deposits first repay a debt of ${money(wallet.debtMinor, wallet)}.`;
  if (wallet.balanceMinor === "0" && !wallet.seamless)
    found.push({ stops: true, text: `The balance is empty.${debt}` });
  for (const { game, openRound } of wallet.sessions) {
    const state = openRound?.frozen ? "frozen, and staff must resolve it" : "unfinished";
    if (openRound) found.push({ stops: false, text: `A round of ${game} is ${state}.` });
  }
  return found;
}
