import type { Player, Session } from "@edgereel/client";
import { download } from "../common/download";
import type { Round } from "./state";
import { t } from "./texts";
import type { Verdict } from "./verify";

/**
 * Saves the proof of a closed round as a file. It first closes the session, unless the round's seed is known to be
 * revealed, because a proof without its seed cannot be replayed. `own` is set for a round of this page.
 */
export async function saveProof(player: Player, session: Session, id: string, own?: Round): Promise<Verdict> {
  if (!own || !session.reveals.some((reveal) => reveal.session === own.sessionID)) {
    if (session.openRound) return { tone: "none", text: t("proofOpen") };
    if ((await session.close()).effect !== "applied") return { tone: "held", text: t("verifySecret") };
  }
  const proof = await player.proof(id);
  if (proof.effect !== "applied") {
    return { tone: "held", text: t(proof.effect === "not_applied" ? "proofRefused" : "proofLater") };
  }
  download(`round-${id}.proof.json`, "application/json", proof.value);
  return { tone: "good", text: t("proofSaved") };
}
