import { type Applied, applied, asNotApplied, type NotApplied, type Result } from "./result.js";
import type { GetLinkedRoundResponse } from "./schema.js";

/** A round as the ledger has it, with all its steps. It has no `ending` while it is open. */
export type RoundRecord = Omit<GetLinkedRoundResponse, "nextCursor">;

/** Reads all pages of a round. */
export async function readRoundRecord(
  readPage: (cursor: string) => Promise<Result<GetLinkedRoundResponse>>,
): Promise<Applied<RoundRecord> | NotApplied> {
  let round: RoundRecord | undefined;
  for (let cursor = ""; ;) {
    const read = await readPage(cursor);
    if (read.effect !== "applied") return asNotApplied(read);
    const { nextCursor, ...page } = read.value;
    const { ending } = page;
    round = round ? { ...round, steps: round.steps.concat(page.steps), ...(ending && { ending }) } : page;
    if (!nextCursor) return applied(round);
    cursor = nextCursor;
  }
}
