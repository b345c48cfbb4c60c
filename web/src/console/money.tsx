import { count, moment, money, plural } from "../common/format";
import { State, Table } from "../common/parts";
import { sparingly, usePoll } from "../common/poll";
import { type Api, groupBy, sum } from "./api";
import { Claim, Unproved } from "./claim";
import { leftOut } from "./coverage";
import { roundLink } from "./route";
import { SearchBox } from "./search";

const promise = "No cent is created or lost";

/** Compares the replicas of each shard at the newest sequence that all of them have. */
async function audit(api: Api) {
  const [answers, statuses] = await Promise.all([
    api.each("AuditService/GetShards"),
    api.each("ClusterService/Status").catch(() => []),
  ]);
  const heads = answers.flatMap(({ node, shards }) => shards.map((head) => ({ ...head, node })));
  const founded = heads.filter((head) => head.shardSeq !== "0").sort((a, b) => a.shard - b.shard);
  if (founded.length === 0) throw new Error("No node with a replica responded.");
  const shards = await Promise.all(
    groupBy(founded, (head) => head.shard).map(async ([shard, replicas]) => {
      const oldest = replicas.reduce((a, b) => (BigInt(b.shardSeq) < BigInt(a.shardSeq) ? b : a));
      const { shardSeq } = oldest;
      const asked = replicas.map((r) =>
        r.shardSeq === shardSeq
          ? r
          : api.at(api.node(r.node), "AuditService/HashAt", { shard, shardSeq }).catch(() => undefined),
      );
      const hashes = (await Promise.all(asked)).flatMap((answer) => answer?.shardHash ?? []);
      const wrongSums = replicas.flatMap((r) => r.sums).filter(({ sumMinor }) => sumMinor !== "0");
      // Report each nonzero sum once, even if several replicas have it.
      const unbalanced = [...new Set(wrongSums.map((s) => `${s.sumMinor} minor ${s.currency}`))];
      return { ...oldest, compared: hashes.length, equal: new Set(hashes).size === 1, unbalanced };
    }),
  );
  return { shards, gap: leftOut(statuses, shards) };
}

function Conservation({ api }: { api: Api }) {
  const { value, error } = usePoll("audit", sparingly, () => audit(api));
  if (!value) return <Unproved promise={promise} error={error} />;
  const { shards, gap } = value;
  const wrong = shards.filter((s) => !s.equal || s.unbalanced.length > 0);
  const alone = shards.some((s) => s.compared < 2);
  return (
    <>
      <Claim promise={promise} tone={wrong.length > 0 ? "act" : alone || gap ? "held" : "good"}>
        {wrong.length > 0
          ? `The ledger of shard ${wrong.map((s) => s.shard).join(", ")} is inconsistent. Run edgereel ledger verify.`
          : `The accounts of ${plural(shards.length, "shard")} sum to 0 after ${plural(sum(shards.map((s) => Number(s.shardSeq))), "operation")}. ${alone ? "A shard has no second replica to compare with." : "All responding replicas have the same chain hash."}`}{" "}
        {gap}
      </Claim>
      <h2>Ledger consistency</h2>
      <Table
        label="Ledger consistency"
        head={["Shard", "Sum of accounts", "Replicas", "#At sequence", "Chain hash", "#Wallets", "#Open rounds"]}
        rows={shards.map((s) => [
          s.shard,
          s.shard,
          <State tone={s.unbalanced.length > 0 ? "act" : "good"}>{s.unbalanced.join(", ") || "0"}</State>,
          <State tone={!s.equal ? "act" : s.compared > 1 ? "good" : "held"}>
            {!s.equal ? "diverged" : s.compared > 1 ? `${s.compared} equal` : "only 1"}
          </State>,
          count(s.shardSeq),
          <code title={s.shardHash}>{s.shardHash.slice(0, 16)}</code>,
          count(s.wallets),
          count(s.openRounds),
        ])}
      />
    </>
  );
}

function OpenRounds({ api }: { api: Api }) {
  const { value, error } = usePoll("open", sparingly, () => api.any("OperatorService/ListOpenRounds", {}));
  return (
    <>
      <h2>Open rounds{value && `: ${count(value.total)}`}</h2>
      <Table
        label="Open rounds"
        head={["Round", "Game", "State", "Session opened (UTC)", "#Held"]}
        empty={error ?? (value ? "There are no open rounds." : "…")}
        rows={(value?.rounds ?? []).map((r) => [
          r.round.round,
          <a href={roundLink(r.round.round)}>
            <code>{r.round.round}</code>
          </a>,
          r.game,
          <State tone={r.round.frozen ? "act" : r.abandoned || r.round.jackpotPending ? "held" : "good"}>
            {r.round.jackpotPending
              ? "waiting for its jackpot"
              : r.round.frozen
                ? "frozen"
                : r.abandoned
                  ? "abandoned"
                  : "in play"}
          </State>,
          moment(r.sessionOpenedAtMs),
          money(r.heldMinor, r),
        ])}
      />
    </>
  );
}

export function Money({ api }: { api: Api }) {
  return (
    <>
      {api.can("cluster auditor") ? <Conservation api={api} /> : <h1>Money</h1>}
      <h2>Wallets</h2>
      {api.can("read-players") ? (
        <>
          <SearchBox api={api} text="" />
          <OpenRounds api={api} />
        </>
      ) : (
        <p class="quiet">Wallets need a token with the role operator, support or read-players.</p>
      )}
    </>
  );
}
