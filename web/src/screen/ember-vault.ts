// Ember Vault's released module lists neither `held` nor `values`, so they are derived from what it does show.

import { type Amount, amountOf, fractionsOf } from "@edgereel/client/page";
import { lock_pays_x as emberX, plans } from "../../../games/ember-vault/design.json";
import type { Fields } from "./fields";
import type { Presentation } from "./presentation";
import { familyOf } from "./symbols";
import { cellsOf, type Grid } from "./wins";

/** Reports whether a record is a step of Ember Vault's feature. */
export const isVault = (game: string, record: Fields) => familyOf(game) === "ember-vault" && record.feature === "vault";

export const embersOf = (grid: Grid) => new Set(cellsOf(grid, (symbol) => symbol === "ember").map(String));

/** Returns the multiple of the stake that a step has paid for a full vault. */
export const fullVaultXOf = (record: Fields) =>
  record.full ? (plans.find(({ name }) => name === record.plan)?.full_x ?? 0) : 0;

/** Each ember is paid once, when it lands, so its value follows from that step's win. It needs a whole round. */
export function valueEmbers(steps: readonly Presentation[]): { values: Map<string, Amount>; extraPrize?: Amount } {
  const values = new Map<string, Amount>();
  let [stake, prize] = [0n, 0n];
  for (const step of steps) {
    const landed = [...embersOf(step.screens[0]?.grid ?? [])].filter((cell) => !values.has(cell));
    if (landed.length === 0) continue;
    prize = stake * BigInt(step.vault?.fullX ?? 0);
    const value = (fractionsOf(step.vault?.win ?? 0n) - prize) / BigInt(landed.length);
    stake ||= value / BigInt(emberX);
    for (const cell of landed) values.set(cell, amountOf(0n, value));
  }
  return prize ? { values, extraPrize: amountOf(0n, prize) } : { values };
}
