// A pool's pots, and the prize of its winner.

import type { Jackpot, JackpotPrize } from "@edgereel/client";
import { useEffect, useState } from "preact/hooks";
import { tierOf } from "../common/tiers";
import { useSeconds } from "./protection";
import type { PlayState } from "./state";
import { t } from "./texts";
import { Ticker } from "./ticker";

const tickMS = 100;

function Pot({ amountMinor, money }: { amountMinor: bigint; money: PlayState["money"] }) {
  const [ticker] = useState(() => new Ticker(amountMinor));
  const [, redraw] = useState({});
  const still = matchMedia("(prefers-reduced-motion: reduce)").matches;
  const shown = still ? amountMinor : ticker.shown(amountMinor, performance.now());
  useEffect(() => {
    const timer = shown < amountMinor ? setTimeout(redraw, tickMS, {}) : 0;
    return () => clearTimeout(timer);
  });
  return <b>{money(shown)}</b>;
}

/** `free` says that the next round is a free one, which takes no part. */
export function PotBar({ state, jackpot, free }: { state: PlayState; jackpot: Jackpot; free?: boolean }) {
  useSeconds();
  const note = jackpot.status !== "active" ? "potPaused" : free ? "potFree" : state.pots.stale ? "potStale" : undefined;
  return (
    <div class={note ? "pots dormant" : "pots"}>
      {jackpot.pots.map(({ tier, amountMinor }) => {
        const { name, capMinor } = tierOf(jackpot, tier);
        return (
          <p key={tier}>
            <span>{t("jackpotTier", { tier: name })}</span> <Pot amountMinor={amountMinor} money={state.money} />
            {capMinor > 0n && <small>{t("mustDrop", { amount: state.money(capMinor) })}</small>}
          </p>
        );
      })}
      {note && <small>{t(note)}</small>}
    </div>
  );
}

/** Screen readers get the prize from the outcome line. */
export function Prize({ state, prize, open }: { state: PlayState; prize: JackpotPrize; open: boolean }) {
  const amount = state.money(prize.prizeMinor);
  return (
    <div class="prize" aria-hidden="true">
      <p>
        <span>{t("jackpotTier", { tier: state.tierName(prize) })}</span>
        <b style={{ "--characters": String(amount.length) }}>{amount}</b>
        {open && <small>{t("prizeHeld")}</small>}
      </p>
    </div>
  );
}
