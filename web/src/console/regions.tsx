import { count, plural } from "../common/format";
import { KillButton, State, Table, type Tone } from "../common/parts";
import { usePoll } from "../common/poll";
import { askDev } from "../common/site";
import { type Api, groupBy, sum } from "./api";
import { areasOf } from "./areas";
import { readBackups, whyFenced } from "./backup";
import { Claim, Unproved } from "./claim";
import { leftOut, missingShards } from "./coverage";
import { Moves } from "./moves";
import type { GetBackupResponse, GroupHealth, ShardLoad, StatusResponse } from "./schema";

const promise = "Can the cluster lose a region now?";
/** The number of nodes that fit on the page without scrolling. */
const visibleNodes = 10;

type Row = Parameters<typeof Table>[0]["rows"][number];

/** Adds up one measure of load. A brand's auditor gets none. */
function total(shards: { load?: ShardLoad | undefined }[], measure: keyof ShardLoad, unit = 1): string {
  return shards.every((s) => s.load) ? count(sum(shards.map((s) => Number(s.load?.[measure]))) / unit) : "–";
}

function nodesOf(api: Api, answers: StatusResponse[]) {
  const members = answers.flatMap((answer) => answer.members);
  const regions = new Map([
    ...api.site.nodes.map((n) => [n.name, n.region] as const),
    ...members.map((m) => [m.node, m.region] as const),
  ]);
  return [...regions].map(([name, region]) => {
    const own = answers.find((answer) => answer.node === name);
    const seen = members.filter((m) => m.node === name);
    return {
      name,
      region,
      area: members.find((m) => m.region === region && m.area)?.area,
      own,
      up: own !== undefined || seen.some((m) => m.state === "alive"),
      version: own?.version ?? seen[0]?.version,
    };
  });
}

function shardsOf(answers: StatusResponse[], nodes: ReturnType<typeof nodesOf>) {
  const replicas = answers.flatMap(({ node, shards }) => shards.map((shard) => ({ ...shard, node })));
  return groupBy(replicas, (r) => r.shard)
    .map(([, all]) => {
      const newest = all.reduce((a, b) => (BigInt(b.appliedIndex) > BigInt(a.appliedIndex) ? b : a));
      // A partitioned replica still reports the leader of its old term, so use the newest term.
      const term = Math.max(...all.map((r) => Number(r.term)));
      const leader = nodes.find((n) => n.up && all.some((r) => Number(r.term) === term && r.leader === n.name));
      const troubled = all.filter((r) => r.trouble);
      const health = all.find((r) => r.node === leader?.name)?.health;
      const unhealthy = health?.voters.filter((v) => v.problem) ?? [];
      // An unhealthy replica may not know what is committed.
      const lagOf = (r: typeof newest) =>
        unhealthy.some((v) => v.node === r.node) ? Number(newest.appliedIndex) - Number(r.appliedIndex) : Number(r.lag);
      const running = nodes.filter(
        (n) => n.up && newest.voters.includes(n.name) && !troubled.some((r) => r.node === n.name),
      );
      return {
        ...newest,
        term,
        leader: leader?.name,
        // A replica that is catching up applies operations faster than they arrive.
        load: (all.find((r) => r.node === leader?.name) ?? newest).load,
        copying: all.map((r) => r.node).filter((node) => !newest.voters.includes(node)),
        // The leader's verdict can be seconds old, so a voter that is silent now casts doubt on it.
        unheard: newest.voters.some((name) => !answers.some((a) => a.node === name)),
        troubled,
        health,
        unhealthy,
        lag: Math.max(0, ...all.filter((r) => newest.voters.includes(r.node)).map(lagOf)),
        stopped: 2 * running.length <= newest.voters.length,
        spare: health?.neededRegions.length === 0,
      };
    })
    .sort((a, b) => a.shard - b.shard);
}

/** Says whether every group survives the loss of a node, by the leaders' verdicts. */
function safeToLose(name: string, verdicts: (GroupHealth | undefined)[], answers: StatusResponse[]): string {
  if (verdicts.some((h) => h?.neededNodes.includes(name))) return "no";
  const current = verdicts.every((h) => h?.voters.every((v) => v.problem || answers.some((a) => a.node === v.node)));
  return current ? "yes" : "unknown";
}

function Areas({ areas }: { areas: ReturnType<typeof areasOf> }) {
  return (
    <>
      <h2>Areas</h2>
      <Table
        label="Areas"
        head={["Area", "State", "Shards", "Backup", "Its loss also stops", "Brands that need it"]}
        rows={areas.map(({ area, state, shards, backup: [tone, backup], alsoStops, brands }) => [
          area,
          area,
          <State tone={state === "connected" ? "good" : "act"}>{state}</State>,
          shards.join(", ") || "–",
          <State tone={tone}>{backup}</State>,
          alsoStops.map((shard) => (shard ? `shard ${shard}` : "the registry")).join(", ") || "nothing",
          brands.join(", ") || "none",
        ])}
      />
    </>
  );
}

export function Regions({ api }: { api: Api }) {
  const { value: answers = [], error } = usePoll("status", 1000, () => api.each("ClusterService/Status"));
  const running = usePoll("running", 500, async () =>
    api.site.demo?.kills ? askDev<string[]>("running") : undefined,
  ).value;
  const plan = usePoll("placement", 2000, () => api.any("PlacementService/GetPlacement", {})).value;
  // Each call makes the voters read the backup target.
  const { value: backups = [] } = usePoll<GetBackupResponse[]>(
    "fence",
    (_, known) => (known === undefined ? 5000 : 60_000),
    () => readBackups(api),
  );
  if (answers.length === 0 && !error) return <Unproved promise={promise} error={error} />;
  const nodes = nodesOf(api, answers);
  const shards = shardsOf(answers, nodes);
  const areas = areasOf(answers, backups);
  const alarms = areas
    .filter((a) => a.alarming)
    .map((a) => `Area ${a.area} ${a.state === "no quorum" ? "has" : "is"} ${a.state}.`);
  const fenced = whyFenced(backups);
  const byArea = nodes.toSorted((a, b) => (a.area ?? "").localeCompare(b.area ?? ""));
  const regions = [...new Set(byArea.map((n) => n.region))];
  const [stopped, atRisk, led] = [
    shards.filter((s) => s.stopped),
    shards.filter((s) => s.health && !s.spare),
    shards.filter((s) => s.leader && !s.stopped),
  ];
  const [gap, missing] = [leftOut(answers, shards), missingShards(answers, shards)];
  const registry = answers.find((a) => a.registry?.health)?.registry?.health;
  const verdicts = gap ? [undefined] : [registry, ...shards.map((s) => s.health)];
  const needed = [...new Set(atRisk.flatMap((s) => s.health?.neededRegions ?? []))].sort();
  const unknown = shards.filter((s) => !s.health);
  const unhealthy = groupBy(
    shards.flatMap((s) => s.unhealthy.filter((v) => !s.troubled.some((r) => r.node === v.node))),
    (v) => v.node,
  );
  const verdict = (): [Tone, string] => {
    if (fenced) return ["act", `${fenced} Run edgereel doctor.`];
    if (alarms.length > 0) return ["act", `${alarms.join(" ")} Run edgereel doctor.`];
    if (stopped.length > 0)
      return ["act", `${plural(stopped.length, "shard")} without a quorum. Restart the failed nodes.`];
    if (shards.some((s) => s.troubled.length > 0)) return ["act", "A replica is unhealthy."];
    if (atRisk.length > 0)
      return [
        "held",
        `${plural(atRisk.length, "shard")} would lose quorum if another region failed: ${needed.join(" or ")}.`,
      ];
    if (gap || shards.some((s) => s.unheard)) return ["held", "This browser cannot reach every voter."];
    if (unknown.length > 0) return ["held", `No leader reports the health of ${plural(unknown.length, "shard")}.`];
    if (registry?.neededRegions.length !== 0)
      return ["held", "The release registry may not survive the loss of a region. Run edgereel doctor."];
    return [unhealthy.length > 0 ? "held" : "good", "Every shard keeps its quorum if any one region fails."];
  };
  const [tone, finding] = verdict();
  const listed = nodes.length > visibleNodes ? nodes.toSorted((a, b) => Number(!b.own) - Number(!a.own)) : nodes;
  const roundTrip = (from: string, to: string) => {
    const probes = answers
      .filter((a) => a.region === from)
      .flatMap((a) => a.members)
      .filter((m) => m.region === to && m.state === "alive" && m.roundTripUs > 0);
    return probes.length > 0 ? (Math.min(...probes.map((m) => m.roundTripUs)) / 1000).toFixed(1) : "–";
  };
  return (
    <>
      {shards.length + missing.length === 0 ? (
        <Unproved promise={promise} error={error ?? "No node with a replica responded."} />
      ) : (
        <Claim promise={promise} tone={tone}>
          {nodes.filter((n) => n.up).length} of {nodes.length} nodes are up, and {led.length} of{" "}
          {shards.length + missing.length} shards have a leader. {finding} {gap}
        </Claim>
      )}
      {shards
        .flatMap((s) => s.troubled)
        .map((r) => (
          <p key={`${r.shard} ${r.node}`}>
            <State tone="act">
              Shard {r.shard} on {r.node}: {r.trouble}
            </State>
          </p>
        ))}
      {unhealthy.map(([node, replicas]) => (
        <p key={node}>
          <State tone="held">
            {node} is unhealthy in {plural(replicas.length, "shard")}: {replicas[0]?.problem}
          </State>
        </p>
      ))}
      <Moves plan={plan} />
      {areas.length > 0 && <Areas areas={areas} />}
      <h2>Nodes</h2>
      <Table
        label="Nodes"
        head={[
          "Node",
          "State",
          ...(running ? ["Process"] : []),
          "Safe to lose",
          "Region",
          "Leads",
          "#Replicas",
          "#Led (ops/s)",
          "#Applied (ops/s)",
          "Version",
        ]}
        rows={listed.map(({ name, region, area, own, up, version }) => [
          name,
          name,
          <State tone={own ? "good" : up || error ? "none" : "held"}>
            {own ? "up" : up ? "seen by peers" : error ? "unknown" : "down"}
          </State>,
          ...(running ? [<KillButton node={name} region={region} up={running.includes(name)} />] : []),
          up ? safeToLose(name, verdicts, answers) : "–",
          area ? `${area}/${region}` : region,
          led
            .filter((s) => s.leader === name)
            .map((s, i) => (i === 0 ? `shard ${s.shard}` : s.shard))
            .join(", ") || "–",
          shards.filter((s) => s.voters.includes(name)).length,
          total(
            led.filter((s) => s.leader === name),
            "operationsPerSecond",
          ),
          own ? total(own.shards, "operationsPerSecond") : "–",
          version ?? "–",
        ])}
      />
      <h2>Shards</h2>
      <Table
        label="Shards"
        head={[
          "Shard",
          "Leader",
          "Followers",
          "Healthy voters",
          "Home",
          "#Ops/s",
          "#Wallets",
          "#Journal (MiB)",
          "#Term",
          "#Sequence",
          "#Max lag",
        ]}
        rows={[
          ...missing.map((id): Row => [id, id, <State tone="held">no replica responded</State>]),
          ...shards.map(
            (s): Row => [
              s.shard,
              s.shard,
              s.leader || "none",
              [...s.voters.filter((v) => v !== s.leader).sort(), ...s.copying.map((node) => `${node} (no vote)`)].join(
                ", ",
              ),
              <State tone={s.stopped ? "act" : s.spare && !s.unheard ? "good" : "held"}>
                {s.health ? `${s.health.voters.length - s.unhealthy.length} of ${s.health.voters.length}` : "unknown"}
              </State>,
              s.homeRegion,
              total([s], "operationsPerSecond"),
              total([s], "wallets"),
              total([s], "journalBytes", 2 ** 20),
              s.term,
              count(s.shardSeq),
              s.unheard ? "unknown" : count(s.lag),
            ],
          ),
        ]}
      />
      <h2>Round-trip times (ms)</h2>
      <Table
        label="Round trips"
        head={["From", ...regions.map((r) => `#${r}`)]}
        rows={regions.map((from) => [from, from, ...regions.map((to) => roundTrip(from, to))])}
      />
    </>
  );
}
