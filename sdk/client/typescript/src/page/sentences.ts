import type { Failure } from "../result.js";
import { localesOf } from "./money.js";
import { needsRelaunch } from "./play.js";

/** What players read, by error code. The first ten entries are general. */
export const english = {
  ended: "Your session has ended. Any unfinished round is saved. Open the game again from the lobby.",
  ended_unknown:
    "Your session has ended. If your last bet was placed, its round is saved and any win is yours. Open the game again from the lobby.",
  unknown: "Reconnecting. You will not be charged twice.",
  unavailable: "The game is not available right now. You were not charged. Please try again.",
  resume: "You can play again on {time}.",
  cost: "This round costs {cost}, and you have {balance}.",
  excluded: "You have excluded yourself permanently.",
  excluded_until: "You have excluded yourself until {time}. Your casino can then lift the exclusion.",
  round_kept: "Any unfinished round is saved, and its win is yours.",
  owed: "No bet was placed, because your casino must first confirm a payment. Try again later, or contact its support.",

  action_not_allowed: "That choice is no longer available. The game now shows your current round.",
  bad_stake: "This bet is not available right now. You were not charged.",
  casino_refused: "Your casino has declined this. You were not charged. Please contact its support.",
  casino_session_expired: "Your session at the casino has ended. Log in there, and open the game again from the lobby.",
  casino_unavailable:
    "Your casino is not responding, so no round was played. Any stake that it took will be returned. Please try again.",
  cluster_replaced: "This game has moved to another server. Open it again from the lobby, and check your balance.",
  code_used: "This link has already been used. Open the game again from the lobby.",
  commitment_broken: "A fairness check failed, so no bet was placed. Please contact support.",
  game_disabled: "This game is closed at the moment. Please choose another one.",
  insufficient_funds: "Your balance is too low for this bet.",
  jackpot_busy: "The jackpot is busy. You were not charged. Please try again.",
  jackpot_pending: "Your round is saved, and is waiting for the jackpot's draw. Any win is yours even if you leave.",
  key_reused: "This game was played in another window. You were not charged here.",
  loss_limit: "This bet could take you over your loss limit.",
  mode_suspended: "This bet is suspended. You were not charged.",
  no_answer: "There is no connection. You were not charged. Check your network and try again.",
  no_free_rounds: "These free rounds are no longer available. You were not charged.",
  no_launch: "Open this game from your casino's lobby.",
  not_offered: "This game or bet is not offered by your casino.",
  other_currency: "You have a loss limit in another currency. To play, set one for this currency at your casino.",
  other_game_active: "You can play only one game at a time. Close the other game and wait. You were not charged.",
  player_blocked: "Your account is blocked. For details, contact support.",
  round_frozen: "This round is on hold. Your stake and wins are saved. Please contact support.",
  round_open: "Finish your current round first.",
  stake_limit: "This stake is not allowed. Please choose another one.",
  step_pending: "Please wait for the current spin to finish.",
  time_limit: "You have reached your time limit.",
  token_revoked:
    "Your casino has ended this session, for example because you signed out, took a break or excluded yourself. Any unfinished round is saved. For details, see your casino account or contact support.",
  too_fast: "Please wait a moment before the next spin.",
  too_many_sessions: "You have too many games open. Finish one of them first.",
  unknown_game: "This game is not available. Please choose another one.",
};

/** Newer sentences are optional, so that an existing translation still compiles. */
export type Sentences = Omit<
  typeof english,
  | "cluster_replaced"
  | "token_revoked"
  | "round_kept"
  | "owed"
  | `excluded${string}`
  | `${"other" | "casino" | "jackpot"}_${string}`
> &
  Partial<typeof english>;

export interface ExplainOptions {
  /** The language in which times are formatted. */
  readonly language?: string | undefined;
  /** Translations that replace the English sentences. */
  readonly sentences?: Partial<Sentences>;
  /** The round's cost and the balance as formatted money, to explain "insufficient_funds". */
  readonly amounts?: { readonly cost: string; readonly balance: string };
}

/** Describes a failure to a player. It never includes the node's message, which is written for developers. */
export function explain(failure: Failure, { language, sentences, amounts }: ExplainOptions = {}): string {
  const text = { ...english, ...sentences };
  const { block } = failure;
  const { code, resumeAtMS } = block ? { code: "player_blocked", resumeAtMS: block.untilMS } : failure;
  const withTime = (sentence: string, timeMS: number) => {
    const minute = new Date(Math.ceil(timeMS / 60_000) * 60_000);
    return sentence.replace(
      "{time}",
      minute.toLocaleString(localesOf(language), { dateStyle: "medium", timeStyle: "short" }),
    );
  };
  if (block?.selfExclusion) {
    return `${block.untilMS ? withTime(text.excluded_until, block.untilMS) : text.excluded} ${text.round_kept}`;
  }
  if (code === "cluster_replaced") return text.cluster_replaced; // it promises nothing about the last round
  if (code === "jackpot_pending") return text.jackpot_pending;
  // The sentences for error codes say that no money has moved, which is not known here.
  if (failure.effect === "unknown" && !block) return needsRelaunch(failure) ? text.ended_unknown : text.unknown;
  if (failure.owed) return text.owed;
  if (code === "loss_limit" && failure.limit === "other_currency") return text.other_currency;
  const general = needsRelaunch(failure) ? text.ended : text.unavailable;
  const parts = [Object.hasOwn(text, code) ? text[code as keyof Sentences] : general];
  if (code === "insufficient_funds" && amounts) {
    parts.push(text.cost.replace("{cost}", () => amounts.cost).replace("{balance}", () => amounts.balance));
  }
  if (resumeAtMS) parts.push(withTime(text.resume, resumeAtMS));
  if (code === "player_blocked") parts.push(text.round_kept);
  return parts.join(" ");
}
