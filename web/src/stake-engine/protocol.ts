// Stake Engine's protocol, and how amounts, modes, rules and errors convert to it.

import type { Failure, Game, GameRules, Result } from "@edgereel/client";
import { type Currency, fractionsPerMinor, needsRelaunch, stakesOf } from "@edgereel/client/page";

/** What web/stakeengine writes into the page. Nodes also run this adapter on the pages of earlier releases. */
export interface Settings {
  /** The path of the studio's own index.html. */
  readonly page: string;
  /** Each mode's name in the cluster and in the studio's index.json. */
  readonly modes: readonly { readonly name: string; readonly original: string }[];
  /** Whether the front end was built with Stake Engine's web-sdk. */
  readonly webSDK: boolean;
  readonly preview: boolean;
}

export interface Reply {
  readonly status: number;
  readonly body: object;
}

/** A failure that ends one of the page's calls. */
export class CallError extends Error {
  constructor(readonly failure: Failure) {
    super(failure.message);
  }
}

export function rejection(code: string, message: string): CallError {
  return new CallError({ effect: "not_applied", code, message, hint: "" });
}

export function unwrap<T>(result: Result<T>): T {
  if (result.effect !== "applied") throw new CallError(result);
  return result.value;
}

const errorCodes = {
  ERR_IPB: ["insufficient_funds"],
  ERR_GLE: ["loss_limit", "time_limit", "other_game_active", "player_blocked", "player_stopped", "too_fast"],
  ERR_ATE: ["token_expired", "token_forged", "token_invalid", "token_missing", "token_revoked", "token_wrong_audience"],
  ERR_LOC: ["wrong_network"],
  ERR_MAINTENANCE: ["casino_unavailable", "game_disabled", "mode_suspended", "draining"],
  ERR_VAL: [
    "bad_stake",
    "casino_refused",
    "invalid",
    "no_free_rounds",
    "not_offered",
    "round_open",
    "stake_limit",
    "step_pending",
    "unknown_mode",
    "wrong_currency",
  ],
};

/** `message` is for the player. The other fields of the failure are passed on for the studio's developers. */
export function errorReply(failure: Failure, message: string): Reply {
  const [listed] = Object.entries(errorCodes).find(([, codes]) => codes.includes(failure.code)) ?? [];
  // The listed errors tell a page that no bet was placed.
  const known = failure.effect === "unknown" ? undefined : listed;
  const error = known ?? (needsRelaunch(failure) ? "ERR_IS" : "ERR_GEN");
  const status = error === "ERR_GEN" || error === "ERR_MAINTENANCE" ? 500 : 400;
  return { status, body: { error, message, effect: failure.effect, code: failure.code, detail: failure.message } };
}

/** Stake Engine sends only these languages, so a game may lack its pictures and texts for any other. */
const languages = "ar de en es fi fr hi id ja ko pl pt ru tr vi zh".split(" ");

export function toLang(tag: string): string {
  return languages.find((lang) => lang === tag.toLowerCase().split("-")[0]) ?? "en";
}

const microsPerUnit = 1_000_000n;

/** Converts fractions of a minor unit to millionths of a currency unit. It rounds down, but keeps every minor unit. */
export function toMicros(fractions: bigint, { exponent }: Currency): number {
  if (exponent > 6) return Number(`${fractions / fractionsPerMinor}e-${exponent - 6}`);
  return Number((fractions * microsPerUnit) / (fractionsPerMinor * 10n ** BigInt(exponent)));
}

/** Converts a page's stake. It is rounded first, because web-sdk computes 4.10 as 4099999.9999999995. */
export function toStakeMinor(micros: unknown, { exponent }: Currency): bigint {
  const decimals = Math.max(exponent, 6);
  const whole = typeof micros === "number" ? Math.round(micros * 10 ** (decimals - 6)) : 0;
  const perMinor = 10n ** BigInt(decimals - exponent);
  if (!Number.isSafeInteger(whole) || whole <= 0 || BigInt(whole) % perMinor !== 0n) {
    throw rejection("bad_stake", `the amount ${JSON.stringify(micros)} is not a whole, positive number of minor units`);
  }
  return BigInt(whole) / perMinor;
}

/** Returns what a page's stake wins at a multiplier. */
export function toPayout(micros: number, payoutX100: number, currency: Currency): number {
  return toMicros((toStakeMinor(micros, currency) * fractionsPerMinor * BigInt(payoutX100)) / 100n, currency);
}

/** The sample games publish "base" but send "BASE". */
function findMode(sent: string, { modes }: Settings) {
  const loose = (name: string) => name.trim().toLowerCase().replace(/[_ ]/g, "-");
  return modes.find((m) => m.original === sent) ?? modes.find((m) => loose(m.original) === loose(sent));
}

/** Returns the cost of a page's mode in stakes. A resumed round may have a mode that the release no longer has. */
export function costOf(sent: string, settings: Settings, game: Game): number {
  const name = findMode(sent, settings)?.name;
  return Number(game.modes.find((mode) => mode.name === name)?.costX100 ?? 100) / 100;
}

/** Returns the cluster's name for a page's mode. */
export function toMode(sent: string, settings: Settings): string {
  const mode = findMode(sent, settings);
  if (!mode) throw rejection("unknown_mode", `the game has no mode ${JSON.stringify(sent)}`);
  return mode.name;
}

/** Guesses how the page spells the mode of a round that another browser started. */
export function fromMode(name: string, { modes, webSDK }: Settings): string {
  const original = modes.find((mode) => mode.name === name)?.original ?? name;
  return webSDK ? original.toUpperCase() : original;
}

/** Returns the `config` of authenticate. With `onlyStakeMinor`, it offers that stake alone and no feature buy. */
export function configOf(game: Game, rules: GameRules | undefined, currency: Currency, onlyStakeMinor?: bigint) {
  const micros = (minor: bigint) => toMicros(minor * fractionsPerMinor, currency);
  const isWhole = (minor: bigint) => (minor * microsPerUnit) % 10n ** BigInt(currency.exponent) === 0n;
  const { levelsMinor, defaultMinor } = stakesOf(game, rules);
  // Pages expect whole millionths, so finer stakes appear only if the casino chose them.
  const offered =
    rules?.betLevelsMinor.length || !levelsMinor.some(isWhole) ? levelsMinor : levelsMinor.filter(isWhole);
  const betLevels = (onlyStakeMinor ? [onlyStakeMinor] : offered).map(micros);
  const buys = game.modes.some(({ name, costX100 }) => costX100 > 100 && (!rules || rules.modes.includes(name)));
  const noTurbo = rules?.presentation?.noTurbo ?? false;
  return {
    gameID: game.id,
    minBet: betLevels[0] ?? 0,
    maxBet: betLevels.at(-1) ?? 0,
    stepBet: isWhole(1n) ? micros(game.stakeMultipleMinor || 1n) : 1,
    defaultBetLevel: betLevels.find((level) => level === micros(defaultMinor)) ?? betLevels[0] ?? 0,
    betLevels,
    betModes: {},
    jurisdiction: {
      socialCasino: false,
      disabledFullscreen: false,
      disabledTurbo: noTurbo,
      disabledSuperTurbo: noTurbo,
      disabledSlamstop: noTurbo,
      disabledAutoplay: rules?.presentation?.noAutoplay ?? false,
      disabledSpacebar: rules?.presentation?.noAutoplay ?? false, // holding it down plays continuously
      disabledBuyFeature: !buys || onlyStakeMinor !== undefined,
      displayNetPosition: rules?.presentation?.showNetPosition ?? false,
      displayRTP: false,
      displaySessionTimer: rules?.presentation?.showElapsedTime ?? false,
      minimumRoundDuration: Number(rules?.minCycleMs ?? 0n),
    },
  };
}
