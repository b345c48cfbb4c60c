import type { Game, GameRules } from "@edgereel/client";
import { type Amount, exactCostOf, modesAt, stakesOf } from "@edgereel/client/page";

export interface Wager {
  mode: string;
  stakeMinor: bigint;
  grantId?: string;
}

/**
 * Returns the player's selection if the rules allow it. Otherwise it falls back to the lowest stake or the cheapest
 * mode, so that a change of rules raises the cost as little as possible.
 */
export function allowedWager(game: Game, rules: GameRules | undefined, selected: Wager): Wager {
  const { levelsMinor } = stakesOf(game, rules);
  const stakeMinor =
    levelsMinor.find((level) => level === selected.stakeMinor) ?? levelsMinor[0] ?? selected.stakeMinor;
  const modes = modesAt(game, rules, stakeMinor).sort((a, b) => a.costX100 - b.costX100);
  const mode = modes.find(({ name }) => name === selected.mode) ?? modes[0] ?? game.modes[0];
  return { stakeMinor, mode: mode?.name ?? "" };
}

interface Props {
  game: Game;
  rules: GameRules | undefined;
  wager: Wager;
  /** Whether the wager cannot be changed. It may then be one that the rules do not list. */
  fixed: boolean;
  money: (minor: Amount) => string;
  onChange: (wager: Wager) => void;
}

export function WagerFields({ game, rules, wager, fixed, money, onChange }: Props) {
  const stakes = fixed ? [wager.stakeMinor] : stakesOf(game, rules).levelsMinor;
  const modes = fixed ? [wager.mode] : modesAt(game, rules, wager.stakeMinor).map(({ name }) => name);
  return (
    <>
      <label>
        Stake
        <select
          disabled={fixed}
          value={String(wager.stakeMinor)}
          onChange={(e) => onChange({ ...wager, stakeMinor: BigInt(e.currentTarget.value) })}
        >
          {stakes.map((stake) => (
            <option key={stake} value={String(stake)}>
              {money(stake)}
            </option>
          ))}
        </select>
      </label>
      <label>
        Mode and cost
        <select
          disabled={fixed}
          value={wager.mode}
          onChange={(e) => onChange({ ...wager, mode: e.currentTarget.value })}
        >
          {modes.map((mode) => (
            <option key={mode} value={mode}>
              {mode}, {wager.grantId ? "free" : money(exactCostOf(game, { ...wager, mode }))}
            </option>
          ))}
        </select>
      </label>
    </>
  );
}
