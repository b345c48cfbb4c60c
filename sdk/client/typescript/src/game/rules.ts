import { type Amount, scaleAmount } from "../page/amount.js";
import { actionsOf } from "../page/bets.js";
import { type Currency, formatMoney, localesOf } from "../page/money.js";
import type { Player } from "../player.js";
import { type Applied, applied, type NotApplied, type Options } from "../result.js";
import type { Game, Round } from "../schema.js";
import type { Bet, Session } from "../session.js";

export interface Label {
  readonly label: string;
  readonly description?: string | undefined;
}

/** A release's rules in one language. Show every string as text, never as HTML. */
export interface Rules {
  readonly language: string;
  /** A jackpot's section names its own language. */
  readonly sections: { title: string; paragraphs: string[]; language?: string }[];
  readonly payTable: { symbol: string; pays: { count: string; win_x: string }[] }[];
  readonly lines: number[][];
  readonly symbols: ReadonlyMap<string, string>;
  readonly features: ReadonlyMap<string, string>;
  readonly modes: ReadonlyMap<string, Label>;
  readonly actions: ReadonlyMap<string, Label & { choices?: Label[] }>;
}

export interface Choice extends Label {
  readonly bet: Bet;
}

/** A piece of a paragraph of a jackpot's terms. */
type Part = string | (Currency & { minor: string }) | { ratio: number };

/** Loads the rules of the release that the player is on. The value is undefined if that release has none. */
export async function loadRules(
  launched: { player: Player; session: Session; game: Game; language: string; moduleDigest?: string | undefined },
  options: Options = {},
): Promise<Applied<Rules | undefined> | NotApplied> {
  const { player, session, game, language } = launched;
  const digest = (session.openRound ?? session.last ?? launched).moduleDigest || game.digest;
  const read = await player.rules(digest, language, options);
  return read.effect === "applied" ? applied(parseRules(read.value, language)) : read;
}

/** Parses the rules that a node has returned for a language. It returns undefined for "". */
export function parseRules(json: string, language: string): Rules | undefined {
  if (!json) return undefined;
  const { pay_table: payTable = [], lines = [], ...texts } = JSON.parse(json);
  for (const key of ["symbols", "features", "modes", "actions"]) texts[key] = new Map(Object.entries(texts[key] ?? {}));
  const percent = new Intl.NumberFormat(localesOf(language), { style: "percent", maximumFractionDigits: 4 });
  const format = (part: Part) => {
    if (typeof part === "string") return part;
    return "ratio" in part ? percent.format(part.ratio) : formatMoney(BigInt(part.minor), part, language);
  };
  for (const section of texts.sections ?? []) {
    if (section.parts) section.paragraphs = section.parts.map((parts: Part[]) => parts.map(format).join(""));
  }
  return { ...texts, payTable, lines };
}

/** Returns what an entry of the pay table wins at a stake. */
export function payOf({ win_x }: { win_x: string }, stakeMinor: bigint): Amount {
  const [whole, decimals = ""] = win_x.split(".");
  return scaleAmount(whole + decimals, { unitStake: 10n ** BigInt(decimals.length), stakeMinor });
}

export function modeLabel(rules: Rules | undefined, mode: string): Label {
  return rules?.modes.get(mode) ?? { label: mode };
}

/** Returns a named button for each way to continue an open round. Without rules, the manifest names them. */
export function choicesOf(
  game: Pick<Game, "actions">,
  round: Pick<Round, "nextActions"> | undefined,
  rules: Rules | undefined,
): Choice[] {
  return actionsOf(game, round).flatMap(({ id: action, name, choices }): Choice[] => {
    const { label = name, description, choices: named } = rules?.actions.get(name) ?? {};
    const labels = named ?? Array.from({ length: choices }, (_, i) => ({ label: `${label} ${i + 1}` }));
    if (labels.length === 0) return [{ label, description, bet: { action } }];
    return labels.map((text, choice) => ({ ...text, bet: { action, choice } }));
  });
}
