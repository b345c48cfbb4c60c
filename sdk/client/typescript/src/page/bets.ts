import type { Action, Game, GameRules, Mode, Round } from "../schema.js";
import type { Session } from "../session.js";
import { type Amount, fractionsOf, fractionsPerMinor, scaleAmount } from "./amount.js";

/** The most stakes to offer if the operator has set no bet levels, with and without a known maximum stake. */
const longLadder = 24;
const shortLadder = 6;

/** Returns what a round costs. A feature buy costs a multiple of the stake. */
export function exactCostOf(game: Game, { mode, stakeMinor }: { mode: string; stakeMinor: bigint }): Amount {
  return scaleAmount(game.modes.find(({ name }) => name === mode)?.costX100 ?? 100, { unitStake: 100n, stakeMinor });
}

/** Returns the most that a round takes from the balance, which is its cost rounded up. */
export function costOf(game: Game, bet: { mode: string; stakeMinor: bigint }): bigint {
  return (fractionsOf(exactCostOf(game, bet)) + fractionsPerMinor - 1n) / fractionsPerMinor;
}

/** Returns the modes that the rules allow at a stake. */
export function modesAt(game: Game, rules: GameRules | undefined, stakeMinor: bigint): Mode[] {
  return game.modes.filter(({ name, costX100 }) => {
    const hundredths = stakeMinor * BigInt(costX100);
    const payable = game.unitStake ? hundredths >= 100n : hundredths % 100n === 0n;
    if (!payable || (rules && !rules.modes.includes(name))) return false;
    return !rules?.maxRoundCostMinor || hundredths <= rules.maxRoundCostMinor * 100n;
  });
}

/**
 * Returns the stakes to offer in ascending order, and the one to preselect. They are the operator's bet levels, or
 * else steps of 1, 2 and 5 across the allowed range. The list is empty if no round can start.
 */
export function stakesOf(game: Game, rules: GameRules | undefined): { levelsMinor: bigint[]; defaultMinor: bigint } {
  const all = rules?.betLevelsMinor.length ? rules.betLevelsMinor : ladder(game, rules);
  const levelsMinor = all.filter((stake) => modesAt(game, rules, stake).length > 0);
  const defaultMinor = levelsMinor.find((stake) => stake === rules?.defaultBetMinor) ?? levelsMinor[0] ?? 0n;
  return { levelsMinor, defaultMinor };
}

function ladder(game: Game, rules: GameRules | undefined): bigint[] {
  const { minStakeMinor = 0n, maxStakeMinor = 0n } = rules ?? {};
  const multiple = game.stakeMultipleMinor || 100n;
  const roundUp = (stake: bigint) => ((stake + multiple - 1n) / multiple) * multiple;
  let least = roundUp(minStakeMinor > 10n ? minStakeMinor : 10n);
  while (!game.unitStake && game.modes.some((mode) => (least * BigInt(mode.costX100)) % 100n !== 0n)) least += multiple;
  if (maxStakeMinor && least > maxStakeMinor) least = roundUp(minStakeMinor || 1n);
  return Array.from(
    { length: maxStakeMinor ? longLadder : shortLadder },
    (_, i) => least * ([1n, 2n, 5n][i % 3] ?? 1n) * 10n ** BigInt(Math.floor(i / 3)),
  ).filter((stake) => !maxStakeMinor || stake <= maxStakeMinor);
}

/** Returns the bet that plays the next free round, or undefined if the player has none that the rules allow. */
export function freeBet(
  game: Game,
  { freeRounds, rules }: Session,
): { mode: string; stakeMinor: bigint; grantId: string } | undefined {
  for (const { stakeMinor, grantId } of freeRounds) {
    // The catalogue or the game's release may have changed since the grant.
    const mode = modesAt(game, rules, stakeMinor).find(({ costX100 }) => costX100 === 100);
    if (mode && stakeMinor % (game.stakeMultipleMinor || 1n) === 0n) return { mode: mode.name, stakeMinor, grantId };
  }
  return undefined;
}

/** Returns the actions that an open round offers. A canary release may offer one that `game` does not declare. */
export function actionsOf(game: Pick<Game, "actions">, round: Pick<Round, "nextActions"> | undefined): Action[] {
  return [...Array(32).keys()]
    .filter((id) => (round?.nextActions ?? 0) & (1 << id))
    .map((id) => game.actions.find((action) => action.id === id) ?? { id, name: `action ${id}`, choices: 0 });
}
