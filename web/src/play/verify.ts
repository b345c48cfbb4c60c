import type { Player, Session } from "@edgereel/client";
import type { Tone } from "../common/parts";
import { algorithmOf } from "../verify/algorithm";
import { balanceCheckOf } from "../verify/balance";
import { jackpotCheckOf } from "../verify/jackpot";
import type { Job, Step } from "../verify/replay";
import type { Round } from "./state";
import { t } from "./texts";

export interface Verdict {
  tone: Tone;
  text: string;
  seed?: string;
}

const workerLimitMS = 20_000;

/** Replays a round in this browser. If the round's seed is still secret, it first closes the session to reveal it. */
export async function verify(player: Player, { session, sessionID, game, afterGap, steps }: Round): Promise<Verdict> {
  const revealed = () => session.reveals.find((reveal) => reveal.session === sessionID);
  if (!revealed()) {
    if (session.openRound) return { tone: "none", text: t("verifyOpen") };
    const closed = await session.close();
    if (closed.effect !== "applied") return { tone: "held", text: t("verifySecret") };
  }
  const reveal = revealed();
  if (!reveal) return { tone: "held", text: t("verifyClosed") };
  const { seed, clientSeed } = reveal;
  if (!reveal.matches) return { tone: "act", seed, text: t("verifyMismatch") };
  if (!algorithmOf(seed)) return { tone: "none", seed, text: t("verifyTooOld") };
  const jackpot = await jackpotCheckOf(seed, clientSeed, steps);
  if (jackpot === "differs")
    return { tone: "act", seed, text: t("verifyFailed", { reason: "the jackpot draw differs" }) };

  const wasm = await player.module(steps[0]?.played.moduleDigest ?? "");
  const { difference, error } =
    wasm.effect === "applied"
      ? await inWorker({
          game,
          wasm: wasm.value,
          seed,
          clientSeed,
          steps: await withDigests(session, sessionID, steps),
        })
      : { error: t("verifyNoCode") };
  if (difference === undefined) return { tone: "none", seed, text: t("verifyNoReplay", { reason: String(error) }) };
  if (difference) return { tone: "act", seed, text: t("verifyFailed", { reason: difference }) };
  const order = reveal.committedFirst ? t("verifiedOrder") : t("verifiedNoOrder");
  const balances = steps.map(balanceCheckOf);
  const assumed = [
    algorithmOf(seed) === 1 && t("verifiedTrusted"),
    afterGap && t("verifiedGap"),
    balances.includes("unexplained") && t("verifiedBalance"),
    steps.some(({ played }) => played.freeRound?.cappedMinor) && t("verifiedCapped"),
    jackpot === "hit" && t("verifiedPot"),
  ].filter(Boolean);
  const tone = reveal.committedFirst && assumed.length === 0 ? "good" : "none";
  const outside = balances.includes("casino") ? [t("verifiedCasino")] : [];
  if (jackpot !== "none") outside.push(t("verifiedJackpot"));
  return { tone, seed, text: [t("verified"), order, ...assumed, ...outside].join(" ") };
}

/** Adds the draws digests that the server withheld while the round was open. A failed lookup leaves the rest out. */
export async function withDigests(session: Session, sessionID: string | undefined, steps: Step[]): Promise<Step[]> {
  const completed = [...steps];
  for (const [i, step] of steps.entries()) {
    if (step.played.drawsDigest || !step.played.roundOpen) continue;
    const read = await session.lookUp(step.played.step, { session: sessionID });
    if (read.effect !== "applied") break;
    completed[i] = { ...step, played: { ...step.played, drawsDigest: read.value.drawsDigest } };
  }
  return completed;
}

interface Computed {
  difference?: string;
  error?: string;
}

let worker: Worker | undefined;

/** Loads the verifier. The page calls it at startup, because the node that served the page may be down later. */
export function loadVerifier(): Worker {
  worker ??= Object.assign(new Worker("/worker.js"), { onerror: discardVerifier });
  return worker;
}

function discardVerifier(): void {
  worker?.terminate();
  worker = undefined;
}

/** Runs one job at a time. */
function inWorker(job: Job): Promise<Computed> {
  const verifier = loadVerifier();
  let timer = 0;
  return new Promise<Computed>((resolve) => {
    const fail = (error: string) => {
      discardVerifier();
      resolve({ error });
    };
    verifier.onmessage = ({ data }) => resolve(data);
    verifier.onerror = () => fail("the verifier did not load");
    timer = setTimeout(fail, workerLimitMS, "the verifier timed out");
    verifier.postMessage(job);
  }).finally(() => clearTimeout(timer));
}
