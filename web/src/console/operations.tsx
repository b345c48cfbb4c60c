import { useMemo } from "preact/hooks";
import { clock, count, moment, plural } from "../common/format";
import { State, Table } from "../common/parts";
import { usePoll } from "../common/poll";
import { type Api, groupBy } from "./api";
import { backupRows } from "./backup";
import { Chart, chartSpanMS } from "./chart";
import { Claim, Unproved } from "./claim";
import { named, quantileMS, rates, total } from "./metrics";
import type { GetTelemetryResponse } from "./schema";

const promise = "Every error states whether money moved";
const stages = {
  "Game module": "evaluate_seconds",
  "Disk sync": "fsync_seconds",
  "Quorum commit": "commit_seconds",
};
const spanNames = ["gateway", "forwarded", "commit", "apply"];

/** Returns a function that reads the telemetry and keeps a history of it for the charts. */
function recorder(api: Api) {
  let before: GetTelemetryResponse[] = [];
  let history: { timeMS: number; steps: number; commitMS: number | null }[] = [];
  return async () => {
    const answers = await api.each("TelemetryService/GetTelemetry");
    const point = {
      timeMS: Date.now(),
      steps: total(rates(before, answers, "steps_total")),
      commitMS: quantileMS(rates(before, answers, "commit_seconds"), 0.99),
    };
    if (before.length > 0) history = [...history.filter(({ timeMS }) => timeMS > point.timeMS - chartSpanMS), point];
    before = answers;
    return { answers, history };
  };
}

export function Operations({ api }: { api: Api }) {
  const { value, error } = usePoll(
    "telemetry",
    2000,
    useMemo(() => recorder(api), [api]),
  );
  if (!value) return <Unproved promise={promise} error={error} />;
  const { answers, history } = value;
  const refusals = named(answers, "refusals_total");
  const withEffect = (effect: string) => count(total(refusals.filter((m) => m.labels.effect === effect)));
  const events = answers
    .flatMap(({ node, events }) => events.map((event) => ({ ...event, node })))
    .sort((a, b) => Number(b.timeMs) - Number(a.timeMs));
  const spans = answers.flatMap((answer) => answer.spans).sort((a, b) => Number(b.startUs) - Number(a.startUs));
  const traces = groupBy(spans, (span) => span.trace).filter(([, all]) =>
    ["gateway", "commit"].every((stage) => all.some(({ name }) => name === stage)),
  );
  return (
    <>
      <Claim promise={promise} tone={answers.length < api.site.nodes.length ? "held" : "good"}>
        {answers.length} of {api.site.nodes.length} nodes responded. Since they started, they have settled{" "}
        {plural(total(named(answers, "steps_total")), "step")}. Errors: {withEffect("not_applied")} not applied,{" "}
        {withEffect("not_applied_retryable")} retryable, {withEffect("unknown")} unknown.
      </Claim>
      <div class="pair">
        <Chart title="Steps per second" points={history.map((p) => [p.timeMS, p.steps])} />
        <Chart title="Commit latency p99 (ms)" points={history.map((p) => [p.timeMS, p.commitMS])} />
        <div>
          <h2>Latency by stage since node start</h2>
          <Table
            label="Latency by stage"
            head={["Stage", "#p50 (ms)", "#p99 (ms)"]}
            rows={Object.entries(stages).map(([stage, name]) => [
              name,
              stage,
              ...[0.5, 0.99].map((q) => quantileMS(named(answers, name), q)?.toFixed(2) ?? "–"),
            ])}
          />
        </div>
        <div>
          <h2>Disks</h2>
          <Table
            label="Disks"
            head={["Node", "#Free (GiB)", "#Journals (MiB)"]}
            rows={answers.map((a) => [
              a.node,
              a.node,
              (total(named([a], "disk_free_bytes")) / 2 ** 30).toFixed(1),
              (total(named([a], "journal_bytes")) / 2 ** 20).toFixed(1),
            ])}
          />
        </div>
      </div>
      <h2>Backup</h2>
      <Table
        label="Backup"
        head={["Event", "State", "#Age", "UTC"]}
        empty="No node that responded has a backup target. Set backup.target in each voter's node.yaml."
        rows={backupRows(answers).map((row) => [
          row.name,
          row.name,
          <State tone={row.tone}>{row.state}</State>,
          row.age,
          row.time,
        ])}
      />
      <h2>Errors</h2>
      <Table
        label="Errors"
        head={["Effect", "Code", "#Calls"]}
        empty="No call has failed."
        rows={groupBy(
          refusals.filter((m) => m.value > 0),
          (m) => `${m.labels.effect} ${m.labels.code}`,
        ).map(([key, all]) => [key, ...key.split(" "), count(total(all))])}
      />
      <h2>Traces</h2>
      <Table
        label="Traces"
        head={["UTC", ...spanNames.map((name) => `#${name} (ms)`), "Trace"]}
        empty="While this page is open, each node traces one request per second."
        rows={traces.slice(0, 8).map(([trace, all]) => [
          trace,
          clock(Number(all[0]?.startUs) / 1000),
          ...spanNames.map((name) => {
            const span = all.find((s) => s.name === name);
            return span ? (Number(span.durationUs) / 1000).toFixed(2) : "–";
          }),
          <code>{trace}</code>,
        ])}
      />
      <h2>Events</h2>
      <Table
        label="Events"
        head={["UTC", "Event", "Node", "Details"]}
        rows={events
          .slice(0, 100)
          .map((e, i) => [
            i,
            moment(e.timeMs),
            <State tone={e.level === "INFO" ? "none" : "held"}>{e.message}</State>,
            e.node,
            e.about,
          ])}
      />
    </>
  );
}
