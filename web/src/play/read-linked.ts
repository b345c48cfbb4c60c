// Reads the round of a link, with the client's own retries and failover. Studios' pages never get a link, so the
// client does not export this.

import { call } from "../../../sdk/client/typescript/src/call";
import { Nodes, regionMap } from "../../../sdk/client/typescript/src/nodes";
import {
  type Applied,
  asNotApplied,
  type NotApplied,
  type Options,
  refusal,
} from "../../../sdk/client/typescript/src/result";
import { type RoundRecord, readRoundRecord } from "../../../sdk/client/typescript/src/round";
import { within } from "../../../sdk/client/typescript/src/time";
import { noAnswer, post } from "../../../sdk/client/typescript/src/wire";

const [budgetMS, patienceMS] = [15_000, 2000];

/** Returns the token in a URL from LinkRound, or null for any other URL. */
export function roundTokenOf(url: URL | Location): string | null {
  return new URLSearchParams(url.hash.slice(1)).get("round");
}

/** Reads the round of a URL from LinkRound, from any of the nodes that the URL's origin lists. */
export async function readLinkedRound(
  url: URL | Location,
  { signal }: Options = {},
): Promise<Applied<RoundRecord> | NotApplied> {
  const token = roundTokenOf(url);
  if (!token) return refusal("token_missing", "the URL names no round", "Open a URL from LinkRound.");
  const listed = await regionMap([url.origin], signal).catch(() => undefined);
  if (!listed) return asNotApplied(noAnswer(`${url.origin} returned no nodes`));
  const nodes = new Nodes(
    listed,
    async () => Infinity,
    () => performance.now(),
  );
  return readRoundRecord((cursor) => {
    const send = (node: { url: string }, limit: AbortSignal) =>
      post({ fetch, url: node.url, token }, "GetLinkedRound", { cursor }, limit);
    return within(budgetMS, [signal], (budget) =>
      call(nodes, { send, reads: true, unsure: false, inRound: true, patienceMS }, budget),
    );
  });
}
