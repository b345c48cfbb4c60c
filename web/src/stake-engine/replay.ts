// Responds to the calls of a game in its replay mode.

import { type Currency, fractionsOf } from "@edgereel/client/page";
import { roundNumberOf } from "../round/money";
import { type Book, eventsOf, type Part } from "./books";
import { intercept } from "./intercept";
import { fromMode, type Settings, toMicros, toMode } from "./protocol";

interface PlayedBook {
  readonly game: string;
  readonly round: string;
  readonly mode: string;
  readonly stakeMinor: bigint;
  readonly costMultiplier: number;
  readonly book: Omit<Book, "last">;
}

/** Serves the book of one round, and returns what the game's query needs. `giveUp` runs if it has no replay mode. */
export function serveBook(
  address: string,
  { game, round, mode, stakeMinor, costMultiplier, book }: PlayedBook,
  currency: Currency,
  settings: Settings,
  giveUp: () => Promise<never>,
): Record<string, string> {
  intercept(address, async (path) => {
    if (path === "/wallet/authenticate") return giveUp();
    if (!path.startsWith("/bet/replay/")) {
      return { status: 404, body: { error: "NOT_FOUND", message: `${path} is not available in a replay` } };
    }
    return { status: 200, body: { payoutMultiplier: book.payoutX100 / 100, costMultiplier, state: book.events } };
  });
  const amount = String(toMicros(fractionsOf(stakeMinor), currency));
  return { replay: "true", game, version: "1", mode: fromMode(mode, settings), event: roundNumberOf(round), amount };
}

/** Serves any book, which only `edgereel studio preview` offers. */
export function serveReplays(address: string, settings: Settings): void {
  const { fetch } = globalThis;
  intercept(address, async (path) => {
    try {
      const [, mode, book] = path.match(/^\/bet\/replay\/[^/]+\/[^/]+\/([^/]+)\/(\d+)$/) ?? [];
      if (!mode) throw new Error(`${path} is not available in a replay`);
      const response = await fetch(`//${address}/${toMode(decodeURIComponent(mode), settings)}/${book}`);
      if (!response.ok) throw new Error(await response.text());
      const { costX100, parts }: { costX100: number; parts: Part[] } = await response.json();
      const payoutMultiplier = (parts.at(-1)?.payoutMultiplier ?? 0) / 100;
      return { status: 200, body: { payoutMultiplier, costMultiplier: costX100 / 100, state: eventsOf(parts) } };
    } catch (error) {
      return { status: 404, body: { error: "NOT_FOUND", message: error instanceof Error ? error.message : "" } };
    }
  });
}
