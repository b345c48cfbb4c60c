import type { Player } from "@edgereel/client";
import type { Tone } from "../common/parts";
import type { Job } from "../verify/replay";
import type { Round } from "./seat";

export interface Verdict {
  tone: Tone;
  text: string;
  seed?: string;
}

const workerLimitMS = 20_000;

/** Has the round's seed revealed, and computes the round again in this browser. */
export async function verify(player: Player, { session, sessionID, steps }: Round): Promise<Verdict> {
  const revealed = () => session.reveals.find((reveal) => reveal.session === sessionID);
  if (!revealed()) {
    if (session.openRound) return { tone: "none", text: "Finish the open round first: it uses the same seed." };
    const closed = await session.close();
    if (closed.effect !== "applied") return { tone: "held", text: `The seed is not revealed yet: ${closed.message}.` };
  }
  const reveal = revealed();
  if (!reveal) return { tone: "held", text: "The session was closed elsewhere. Ask the operator for its seed." };
  const { seed, clientSeed } = reveal;
  if (!reveal.matches)
    return { tone: "act", seed, text: "The seed is not the one that was committed to. Report this round." };

  const wasm = await player.module(steps[0]?.played.moduleDigest ?? "");
  const { difference, error } =
    wasm.effect === "applied" ? await inWorker({ wasm: wasm.value, seed, clientSeed, steps }) : { error: wasm.message };
  if (difference === undefined)
    return { tone: "none", seed, text: `The seed matches its commitment. The round was not computed again: ${error}.` };
  if (difference) return { tone: "act", seed, text: `Computed again, ${difference}. Report this round.` };
  const order = reveal.committedFirst
    ? "The seed was fixed before yours was drawn."
    : "The session is older than this page, so the order of the seeds is not checked.";
  // The draws depend on both, and this page cannot know them ahead.
  const trusted = "Round number and game version are as the node named them.";
  return {
    tone: "good",
    seed,
    text: `Verified in this browser: same draws, same screen, same win. ${order} ${trusted}`,
  };
}

interface Computed {
  difference?: string;
  error?: string;
}

function inWorker(job: Job): Promise<Computed> {
  const worker = new Worker("/worker.js");
  return new Promise<Computed>((resolve) => {
    worker.onmessage = ({ data }) => resolve(data);
    worker.onerror = () => resolve({ error: "the verifier did not load" });
    setTimeout(resolve, workerLimitMS, { error: "it took too long" });
    worker.postMessage(job);
  }).finally(() => worker.terminate());
}
