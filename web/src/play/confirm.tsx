// The dialogs in which a player agrees to spend more than one stake.

import type { AutoplayLimits, Label, Purchase } from "@edgereel/client/game";
import { useEffect, useState } from "preact/hooks";
import { Dialog } from "./dialog";
import type { PlayState } from "./state";
import { t } from "./texts";

const armAfterMS = 600;
const roundCounts = [10, 25, 50, 100];
const lossLimitsInStakes = [5n, 10n, 25n, 50n, 100n];

/** A button that works only after a pause in tapping, so that taps meant for the game cannot confirm. */
function Confirm({ text, onConfirm }: { text: string; onConfirm: () => void }) {
  const [armed, setArmed] = useState(false);
  const [earlyTaps, setEarlyTaps] = useState(0);
  useEffect(() => {
    const timer = setTimeout(setArmed, armAfterMS, true);
    return () => clearTimeout(timer);
  }, [earlyTaps]);
  return (
    <button
      type="button"
      class="confirm"
      aria-disabled={!armed}
      onClick={() => (armed ? onConfirm() : setEarlyTaps(earlyTaps + 1))}
    >
      {text}
    </button>
  );
}

interface PurchaseProps {
  money: PlayState["money"];
  purchase: Purchase;
  mode: Label;
  answer: (confirmed: boolean) => void;
}

export function PurchaseDialog({ money, purchase, mode, answer }: PurchaseProps) {
  const price = money(purchase.price);
  return (
    <Dialog
      title={mode.label}
      actions={<Confirm text={t("pay", { price })} onConfirm={() => answer(true)} />}
      close={[t("cancel"), () => answer(false)]}
    >
      <p class="price">{price}</p>
      <p>{t("price", { price, stake: money(purchase.stakeMinor) })}</p>
      {mode.description && <p class="quiet">{mode.description}</p>}
    </Dialog>
  );
}

interface AutoplayProps {
  money: PlayState["money"];
  stakeMinor: bigint;
  free: boolean;
  answer: (limits?: AutoplayLimits) => void;
}

export function AutoplayDialog({ money, stakeMinor, free, answer }: AutoplayProps) {
  const [rounds, setRounds] = useState(10);
  const [stakes, setStakes] = useState(10n);
  const start = () => answer({ rounds, lossLimitMinor: stakes * stakeMinor });
  return (
    <Dialog
      title={t("autoplay")}
      actions={<Confirm text={t("start")} onConfirm={start} />}
      close={[t("cancel"), () => answer()]}
    >
      <label class="field">
        {t("autoplayRounds")}
        <select value={rounds} onChange={(e) => setRounds(Number(e.currentTarget.value))}>
          {roundCounts.map((count) => (
            <option key={count} value={count}>
              {count}
            </option>
          ))}
        </select>
      </label>
      <label class="field">
        {t("autoplayLoss")}
        <select value={String(stakes)} onChange={(e) => setStakes(BigInt(e.currentTarget.value))}>
          {lossLimitsInStakes.map((count) => (
            <option key={count} value={String(count)}>
              {money(count * stakeMinor)}
            </option>
          ))}
        </select>
      </label>
      <p class="quiet">{t(free ? "freeStake" : "autoplayTerms", { stake: money(stakeMinor) })}</p>
    </Dialog>
  );
}
