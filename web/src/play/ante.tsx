// An ante makes every spin cost more than the stake, so the player agrees to its price once.

import { type Controls, modeLabel, type Rules, type Wager } from "@edgereel/client/game";
import { type Amount, fractionsOf } from "@edgereel/client/page";
import { useLayoutEffect } from "preact/hooks";
import { Confirm } from "./confirm";
import { Dialog } from "./dialog";
import type { PlayState } from "./state";
import { t } from "./texts";

interface Offer {
  wager: Wager;
  cost: Amount;
  /** Whether the wager is that of an open round, which has been paid for. */
  open: boolean;
}

/**
 * Returns a dialog while an ante is on at a price that the player has not agreed to, whether they or the game changed
 * it. The agreement outlasts a reload, and ends when the ante is switched off.
 */
export function useAnteConsent(state: PlayState, controls: Controls, { wager, cost, open }: Offer, rules?: Rules) {
  const seen = state.current?.seen;
  const on = !wager.grantId && fractionsOf(cost) > fractionsOf(wager.stakeMinor);
  useLayoutEffect(() => {
    if (!on && !open && seen?.marks.ante) seen.mark({ ante: "" });
  }, [on, open]);
  const terms = `${wager.mode} ${fractionsOf(cost)}`;
  if (!on || open || seen?.marks.ante === terms) return undefined;

  const agree = () => {
    seen?.mark({ ante: terms });
    state.onChange();
  };
  const decline = () => {
    controls.select({ mode: "" });
    state.onChange();
  };
  const [price, { label, description }] = [state.money(cost), modeLabel(rules, wager.mode)];
  return (
    <Dialog
      key={terms}
      title={label}
      actions={<Confirm text={t("anteOn", { price })} onConfirm={agree} />}
      close={[t("anteOff"), decline]}
    >
      <p class="price">{price}</p>
      <p>{t("antePrice", { price, stake: state.money(wager.stakeMinor) })}</p>
      {description && <p class="quiet">{description}</p>}
    </Dialog>
  );
}
