import { useEffect, useRef, useState } from "preact/hooks";
import { amount, count, moment } from "../common/format";
import { State, Table, type Tone } from "../common/parts";
import { usePoll } from "../common/poll";
import { messageOf } from "../common/site";
import type { Api } from "./api";
import type { StatementLine } from "./schema";

/** The number of wallet entries before and after the selected one that are searched for the round's steps. */
const reach = 250;

export function Round({ api, wallet, line }: { api: Api; wallet: string; line: StatementLine }) {
  const [verdict, setVerdict] = useState<[Tone, string]>();
  const heading = useRef<HTMLHeadingElement>(null);
  const cursor = String(Math.max(1, Number(line.walletSeq) - reach));
  const { value: page, error } = usePoll(cursor, 30_000, () =>
    api.any("OperatorService/GetStatement", { wallet, cursor, limit: 2 * reach }),
  );
  useEffect(() => heading.current?.focus(), [page === undefined]);
  if (!page) return <p class="quiet">{error ?? "…"}</p>;
  const steps = page.lines.filter(({ round }) => round === line.round);

  const replay = async (): Promise<[Tone, string]> => {
    setVerdict(["none", "Replaying from the journal …"]);
    const [{ shard }, fromSeq, toSeq] = [
      page.position,
      steps[0]?.shardSeq ?? line.shardSeq,
      steps.at(-1)?.shardSeq ?? line.shardSeq,
    ];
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
    <>
      <h2 ref={heading} tabIndex={-1}>
        Round <code>{line.round}</code>
      </h2>
      <Table
        label="Steps"
        head={["#Step", "UTC", "Kind", "#Cost", "#Win", "#Sequence", "Chain hash"]}
        rows={steps.map((s) => [
          s.walletSeq,
          s.step,
          moment(s.timeMs),
          s.kind,
          s.grantId ? "free" : amount(s.costMinor, page),
          amount(s.winMinor, page),
          count(s.shardSeq),
          <code title={s.shardHash}>{s.shardHash.slice(0, 16)}</code>,
        ])}
      />
      <p class="quiet">
        Only its steps within {reach} wallet entries are shown. <code>edgereel ledger round</code> exports the whole
        round.
      </p>
      <p class="row" aria-live="polite">
        <button
          type="button"
          onClick={() => replay().then(setVerdict, (cause) => setVerdict(["held", messageOf(cause)]))}
        >
          Replay
        </button>
        {verdict && <State tone={verdict[0]}>{verdict[1]}</State>}
      </p>
    </>
  );
}
