import { count, moment, percent, plural } from "../common/format";
import { State, Table } from "../common/parts";
import { usePoll } from "../common/poll";
import { actedBy } from "./actor";
import { AlarmState, Alarms } from "./alarms";
import { type Api, sum } from "./api";
import { Claim, Unproved } from "./claim";
import { leftOut } from "./coverage";
import { Decisions } from "./decisions";
import { Desk, OpenForm, useFreshKey } from "./desk";
import { readDocument } from "./documents";
import { GameStops, isInPlay, StopStates, type Stops, useStops } from "./game-stops";
import { ReleaseView } from "./release";
import { findReleases, ReleasePages, ReleaseSearch } from "./release-search";
import { ReleaseState, stateName } from "./release-state";
import { linkTo, type Route } from "./route";
import type { Release } from "./schema";

const promise = "Each game pays its declared RTP";
/** 99.9% of a normal distribution lies within this many standard deviations of the mean. */
const deviations = 3.29;
/** With fewer rounds than this, rare large wins make the normal approximation meaningless. */
const leastRounds = 10_000;

interface Sheet {
  modes?: { name: string; sd?: string; rtp_worst?: string; rtp_optimal?: string }[];
}

async function returnsOf(api: Api, { game, version, modes, parSheet, alarms = [] }: Release) {
  const [{ shards }, sheet] = await Promise.all([
    api.any("StudioService/GetRelease", { game, version, withoutReview: true }),
    readDocument<Sheet>(api, parSheet).catch((): Sheet => ({})),
  ]);
  return modes.map(({ name, rtp }) => {
    const tallies = shards.flatMap((s) => s.tallies).filter((t) => t.version === version && t.mode === name);
    const rounds = sum(tallies.map((t) => Number(t.rounds)));
    const live = sum(tallies.map((t) => Number(t.returnX1000000))) / 1e6 / rounds;
    const stated = sheet.modes?.find((mode) => mode.name === name);
    // If players have choices, the sheet's RTP and deviation describe only one strategy.
    const choices = Boolean(stated?.rtp_worst ?? stated?.rtp_optimal);
    const sd = choices ? Number.NaN : Number(stated?.sd);
    const band = rounds >= leastRounds && sd >= 0 ? (deviations * sd) / Math.sqrt(rounds) : undefined;
    const outside = band !== undefined && Math.abs(live - Number(rtp)) > band;
    return {
      release: `${game} ${version}`,
      link: linkTo("games/release", { game, version }),
      alarm: alarms.find((alarm) => alarm.mode === name),
      shards,
      name,
      rtp,
      rounds,
      live,
      band,
      whyNoBand: choices ? "depends on choices" : rounds < leastRounds ? "too few rounds" : "variance unknown",
      outside,
      incidents: sum(tallies.map((t) => Number(t.incidents))),
    };
  });
}

export function Games({ api, route: { view, query } }: { api: Api; route: Route }) {
  return (
    <Desk key={JSON.stringify([view, query])}>
      {view === "release" ? (
        <ReleaseView api={api} game={query.game ?? ""} version={query.version ?? ""} />
      ) : (
        <Overview api={api} query={query} />
      )}
    </Desk>
  );
}

async function readOverview(api: Api, query: Route["query"]) {
  const found = await findReleases(api, query);
  const played = found.releases.filter(isInPlay);
  const [returns, statuses] = await Promise.all([
    Promise.all(played.map((release) => returnsOf(api, release))),
    // GetRelease omits shards without a leader. Only an auditor can list the shards to detect that.
    api.roles.includes("auditor") ? api.each("ClusterService/Status").catch(() => []) : undefined,
  ]);
  return {
    ...found,
    played,
    modes: returns.flat().map((m) => ({ ...m, gap: statuses && leftOut(statuses, m.shards) })),
  };
}

type Read = Awaited<ReturnType<typeof readOverview>>;

/** An open form stays on the page while the releases cannot be read, because its outcome may be unknown. */
function Overview({ api, query }: { api: Api; query: Route["query"] }) {
  const { value, error } = usePoll(useFreshKey("releases"), 5000, () => readOverview(api, query));
  const stops = useStops(api);
  const auditor = api.roles.includes("auditor");
  return (
    <>
      {value ? <Verdict read={value} query={query} auditor={auditor} /> : <Unproved promise={promise} error={error} />}
      {value?.played
        .filter(({ alarms }) => alarms?.length > 0)
        .map((release) => (
          <div key={`${release.game} ${release.version}`}>
            <Alarms release={release} />
            <Decisions api={api} release={release} versions={value.all.filter(({ game }) => game === release.game)} />
          </div>
        ))}
      {value && <GameStops api={api} stops={stops} />}
      <OpenForm />
      <ReleaseSearch query={query} />
      {value && <Tables read={value} stops={stops} auditor={auditor} />}
    </>
  );
}

function Verdict({
  read: { all, nextGame, modes },
  query,
  auditor,
}: {
  read: Read;
  query: Route["query"];
  auditor: boolean;
}) {
  const [paged, filtered] = [Boolean(query.from || nextGame), Boolean(query.search || query.state)];
  const gap = modes.find((m) => m.gap)?.gap;
  const [judged, outside] = [modes.filter((m) => m.band !== undefined), modes.filter((m) => m.outside)];
  const alarmed = modes.filter((m) => m.alarm);
  return (
    <>
      <Claim
        promise={promise}
        tone={
          alarmed.length > 0
            ? "act"
            : outside.length > 0 || gap
              ? "held"
              : judged.length > 0 && auditor && !paged && !filtered
                ? "good"
                : "none"
        }
      >
        {alarmed.length > 0 && `${plural(alarmed.length, "RTP alarm")}. `}
        {plural(sum(modes.map((m) => m.rounds)), "round")} so far. Of {plural(modes.length, "mode")}:{" "}
        {judged.length - outside.length} inside the band, {outside.length} outside, {modes.length - judged.length} not
        evaluated yet. {auditor ? gap : "The auditor role is needed to confirm that all shards are included."}
      </Claim>
      {filtered && <p>This page covers only the releases that match the filters.</p>}
      {paged && (
        <p>
          This page covers only the games from {all[0]?.game} to {all.at(-1)?.game}.{" "}
          <ReleasePages query={query} nextGame={nextGame} />
        </p>
      )}
    </>
  );
}

function Tables({ read: { releases, modes }, stops, auditor }: { read: Read; stops: Stops; auditor: boolean }) {
  // Sorting by the number of rounds would reorder the rows while the user reads them.
  const weight = (m: (typeof modes)[number]) =>
    (m.alarm ? 4 : 0) + Number(m.outside) + Number(m.band !== undefined) + Math.sign(m.rounds);
  return (
    <>
      <h2>Return to player</h2>
      <Table
        label="Return to player"
        head={["Release", "Mode", "Verdict", "#Declared", "#Live", "#Band", "#Rounds", "#Incidents"]}
        rows={modes
          .toSorted((a, b) => weight(b) - weight(a))
          .map((m) => [
            `${m.release} ${m.name}`,
            m.alarm ? <a href={m.link}>{m.release}</a> : m.release,
            m.name,
            m.alarm ? (
              <AlarmState alarm={m.alarm} />
            ) : m.band === undefined ? (
              <State tone="none">{m.whyNoBand}</State>
            ) : (
              <State tone={m.outside ? "held" : auditor && !m.gap ? "good" : "none"}>
                {m.outside ? "outside" : "inside"}
              </State>
            ),
            percent(m.rtp),
            m.rounds > 0 ? percent(m.live) : "–",
            m.band === undefined ? "–" : `± ${percent(m.band)}`,
            count(m.rounds),
            count(m.incidents),
          ])}
      />
      <p class="quiet">
        The confidence band is ± {deviations} standard errors and needs {count(leastRounds)} rounds. One rare large win
        can move a correct game outside it. The cluster's own RTP alarms allow for such wins.
      </p>
      <h2>Releases</h2>
      <Table
        label="Releases"
        head={["Game", "Version", "State", "Studio", "Module", "Last change (UTC)", "By"]}
        rows={releases.map((r) => {
          const last = r.history.at(-1);
          return [
            `${r.game} ${r.version}`,
            r.game,
            <a href={linkTo("games/release", { game: r.game, version: r.version })}>{r.version}</a>,
            <>
              <ReleaseState release={r} />
              <StopStates release={r} stops={stops} />
              {r.revisions
                ?.filter(({ lastStep }) => ["checked", "needs_review", "approved", "live"].includes(lastStep.state))
                .map(({ version, lastStep }) => `; ${version} ${stateName(lastStep.state)}`)}
            </>,
            r.studio,
            <code title={r.module}>{r.module.slice(0, 12)}</code>,
            last && moment(last.atMs),
            last && actedBy(last),
          ];
        })}
      />
    </>
  );
}
