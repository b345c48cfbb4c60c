// Responds to /bet/replay with the books that `edgereel studio preview` serves. A cluster serves only a player's own.

import { eventsOf, type Part } from "./books";
import { intercept } from "./intercept";
import { type Settings, toMode } from "./protocol";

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
