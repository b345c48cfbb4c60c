import { type Controls, modeLabel, type Rules, type Wager } from "@edgereel/client/game";
import type { PlayState } from "./state";
import { t } from "./texts";

interface Props {
  state: PlayState;
  controls: Controls;
  rules: Rules | undefined;
  wager: Wager;
  /** Whether the wager cannot be changed. It may then be one that the brand does not list. */
  fixed: boolean;
}

export function WagerFields({ state, controls, rules, wager, fixed }: Props) {
  const stakes = fixed ? [wager.stakeMinor] : controls.stakes;
  const modes = fixed ? [wager.mode] : controls.modes.map(({ name }) => name);
  const disabled = fixed || state.spinning;
  const select = (change: Partial<Wager>) => {
    controls.select(change);
    state.tell("");
  };
  return (
    <>
      <label>
        {t("stake")}
        <select
          disabled={disabled}
          value={String(wager.stakeMinor)}
          onChange={(e) => select({ stakeMinor: BigInt(e.currentTarget.value) })}
        >
          {stakes.map((stake) => (
            <option key={stake} value={String(stake)}>
              {state.money(stake)}
            </option>
          ))}
        </select>
      </label>
      {controls.modes.length > 1 && (
        <label>
          {t("mode")}
          <select disabled={disabled} value={wager.mode} onChange={(e) => select({ mode: e.currentTarget.value })}>
            {modes.map((mode) => (
              <option key={mode} value={mode}>
                {modeLabel(rules, mode).label}
              </option>
            ))}
          </select>
        </label>
      )}
    </>
  );
}
