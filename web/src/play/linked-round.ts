// What the play page and the Stake Engine adapter share to show the round of a link.

import type { NotApplied, RoundRecord } from "@edgereel/client";
import { type Amount, formatMoney } from "@edgereel/client/page";
import { recallLanguage } from "./language";
import { readLinkedRound } from "./read-linked";
import { language, setLanguage, t } from "./texts";

/** Reads the round of the page's URL, and switches to the link's language. */
export async function loadLinkedRound(): ReturnType<typeof readLinkedRound> {
  recallLanguage();
  // A back office may put another link into the same frame, which would change only the fragment.
  addEventListener("hashchange", () => location.reload());
  const read = await readLinkedRound(location);
  if (read.effect !== "applied") return read;
  const files = read.value.languageFiles.map((text) => JSON.parse(text));
  setLanguage(read.value.language, files);
  return read;
}

export function describeLinkFailure({ effect, code }: NotApplied): string {
  if (effect === "not_applied_retryable" || code === "no_answer") return t("notLoaded");
  return t(code.startsWith("token_") ? "linkEnded" : "noReplay");
}

export const moneyOf = (round: RoundRecord) => (minor: Amount) => formatMoney(minor, round, language);
