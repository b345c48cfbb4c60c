import { useState } from "preact/hooks";
import { count } from "../common/format";
import { State, type Tone } from "../common/parts";
import { messageOf } from "../common/site";
import type { Api } from "./api";

/** A button that has a node run the game steps in a range of a shard's journal again. */
export function Replay({ api, shard, fromSeq, toSeq }: { api: Api; shard: number; fromSeq: string; toSeq: string }) {
  const [verdict, setVerdict] = useState<[Tone, string]>();
  const replay = async (): Promise<[Tone, string]> => {
    setVerdict(["none", "Replaying from the journal …"]);
    const keeper = (await api.each("AuditService/GetShards")).find((a) =>
      a.shards.some((s) => s.shard === shard && BigInt(s.shardSeq) >= BigInt(toSeq)),
    );
    if (!keeper) return ["held", "No node that has this round responded."];
    const { replayed, mismatches } = await api.at(
      api.node(keeper.node),
      "AuditService/Replay",
      { shard, fromSeq, toSeq },
      600_000,
    );
    if (mismatches.length > 0) return ["act", mismatches.map((m) => `Sequence ${m.shardSeq}: ${m.detail}.`).join(" ")];
    if (replayed === "0") return ["none", "These entries contain no game step."];
    const span = fromSeq === toSeq ? `sequence ${count(toSeq)}` : `sequences ${count(fromSeq)} to ${count(toSeq)}`;
    return ["good", `${keeper.node} replayed ${span} with the same result.`];
  };
  return (
    <p class="row" aria-live="polite">
      <button
        type="button"
        onClick={() => replay().then(setVerdict, (cause) => setVerdict(["held", messageOf(cause)]))}
      >
        Replay
      </button>
      {verdict && <State tone={verdict[0]}>{verdict[1]}</State>}
    </p>
  );
}
