// Reads the round of a link, with the client's own retries and failover. Studios' pages never get a link, so the
// client does not export this.

import { call } from "../../../sdk/client/typescript/src/call";
import { Nodes, regionMap } from "../../../sdk/client/typescript/src/nodes";
import {
  type Applied,
  applied,
  asNotApplied,
  type NotApplied,
  type Options,
  refusal,
} from "../../../sdk/client/typescript/src/result";
import type { GetLinkedRoundResponse } from "../../../sdk/client/typescript/src/schema";
import { within } from "../../../sdk/client/typescript/src/time";
import { noAnswer, post } from "../../../sdk/client/typescript/src/wire";

/** A round with all its steps. It has no `ending` while it is open. */
export type LinkedRound = Omit<GetLinkedRoundResponse, "nextCursor">;

const [budgetMS, patienceMS] = [15_000, 2000];

/** Returns the token in a URL from LinkRound, or null for any other URL. */
export function roundTokenOf(url: URL | Location): string | null {
  return new URLSearchParams(url.hash.slice(1)).get("round");
}

/** Reads the round of a URL from LinkRound, from any of the nodes that the URL's origin lists. */
export async function readLinkedRound(
  url: URL | Location,
  { signal }: Options = {},
): Promise<Applied<LinkedRound> | NotApplied> {
  const token = roundTokenOf(url);
  if (!token) return refusal("token_missing", "the URL names no round", "Open a URL from LinkRound.");
  const listed = await regionMap([url.origin], signal).catch(() => undefined);
  if (!listed) return asNotApplied(noAnswer(`${url.origin} returned no nodes`));
  const nodes = new Nodes(
    listed,
    async () => Infinity,
    () => performance.now(),
  );
  let round: LinkedRound | undefined;
  for (let cursor = ""; ;) {
    const send = (node: { url: string }, limit: AbortSignal) =>
      post({ fetch, url: node.url, token }, "GetLinkedRound", { cursor }, limit);
    const read = await within(budgetMS, [signal], (budget) =>
      call(nodes, { send, reads: true, unsure: false, inRound: true, patienceMS }, budget),
    );
    if (read.effect !== "applied") return asNotApplied(read);
    const { nextCursor, ...page } = read.value;
    round = round ? { ...page, steps: round.steps.concat(page.steps), languageFiles: round.languageFiles } : page;
    if (!nextCursor) return applied(round);
    cursor = nextCursor;
  }
}
