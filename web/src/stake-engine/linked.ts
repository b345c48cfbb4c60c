// Shows the round of a link in the game's own replay mode. The page has no token that could play.

import type { RoundRecord } from "@edgereel/client";
import { Lobby } from "@edgereel/client/game";
import { moneyOf } from "../play/linked-round";
import { t } from "../play/texts";
import { describeCost, describeReturn, roundNumberOf } from "../round/money";
import { type Book, eventsOf, type Part } from "./books";
import { Overlay, statusEveryMS } from "./overlay";
import type { Settings } from "./protocol";
import { serveBook } from "./replay";

/** Leaves for the play page, which shows any round and explains any failure. */
export function showRecord(fragment: string): Promise<never> {
  const [, , operator] = location.pathname.split("/");
  location.replace(`/play/${operator}/?edgereel-round${fragment}`);
  return new Promise(() => {});
}

/** Returns undefined unless the round has played all of its book, and still counts. */
function bookOf({ steps, ending }: RoundRecord): Omit<Book, "last"> | undefined {
  if (ending?.resolution === "refund") return undefined;
  const parts: Part[] = [];
  for (const { incident, presentation } of steps) {
    if (incident) break;
    const part: Part = JSON.parse(new TextDecoder().decode(presentation));
    parts.push(part);
    if (part.payoutMultiplier !== undefined) return { events: eventsOf(parts), payoutX100: part.payoutMultiplier };
  }
  return undefined;
}

/** Returns what the game's query needs for its replay mode, or undefined if that cannot show the round. */
export function serveLinked(address: string, round: RoundRecord, settings: Settings) {
  const book = bookOf(round);
  if (!book) return undefined;
  const { hash } = location; // the game may change it
  const overlay = new Overlay(new Lobby({ lobbyURL: "" }));
  const status = [
    t("replayOf", { number: roundNumberOf(round.round) }),
    `${t("cost")} ${describeCost(round, moneyOf(round))}`,
    round.ending ? `${t("return")} ${describeReturn(round.ending, moneyOf(round))}` : t("open"),
  ];
  overlay.showLink(t("details"), () => void showRecord(hash));
  setInterval(() => overlay.showStatus(status, ""), statusEveryMS);
  const costMultiplier = Number((round.costMinor * 100n) / round.stakeMinor) / 100;
  return serveBook(address, { ...round, book, costMultiplier }, round, settings, () => showRecord(hash));
}
