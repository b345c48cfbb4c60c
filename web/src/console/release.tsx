import { moment, percent } from "../common/format";
import { Table } from "../common/parts";
import { usePoll } from "../common/poll";
import { actedBy } from "./actor";
import { Alarms } from "./alarms";
import type { Api } from "./api";
import { Checks } from "./checks";
import { Decisions } from "./decisions";
import { OpenForm, useFreshKey } from "./desk";
import { GameStops, isInPlay, StopStates, useStops } from "./game-stops";
import { ReleaseState, stateName } from "./release-state";
import { linkTo } from "./route";
import { RulesChanges } from "./rules-changes";
import type { Release } from "./schema";

function Sentences({ title, list }: { title: string; list: string[] }) {
  if (list.length === 0) return null;
  return (
    <>
      <h2>{title}</h2>
      <ul>
        {list.map((sentence) => (
          <li key={sentence}>{sentence}</li>
        ))}
      </ul>
    </>
  );
}

/** Tells the approver of a release what pools add to its RTP. A studio's token may not list them. */
function JackpotShares({ api, game }: { api: Api; game: string }) {
  const { value, error } = usePoll("", 60_000, async () =>
    api.can("admin", "auditor") ? (await api.any("BrandService/ListJackpots", {})).jackpots : [],
  );
  const shares = (value ?? [])
    .filter(({ pool }) => pool.games.includes(game))
    .map(
      ({ operator, pool, rtp, status }) =>
        `${rtp ? percent(rtp) : `a ${status} pool`} at ${operator} in ${pool.currency}`,
    );
  if (error) return <p class="quiet">It is not known whether jackpots add to this game's RTP: {error}</p>;
  return shares.length > 0 ? <p>Jackpots add to this game's RTP: {shares.join(", ")}.</p> : null;
}

/** The revisions of a release's front end and rules. */
function Revisions({ release: { game, revisions, switches } }: { release: Release }) {
  if (revisions.length === 0) return null;
  return (
    <>
      <h2>Revisions of the front end and rules</h2>
      <Table
        label="Revisions"
        head={["Revision", "State", "Last change (UTC)", "By"]}
        rows={revisions.map(({ version, lastStep }) => [
          version,
          <a href={linkTo("games/release", { game, version })}>{version}</a>,
          stateName(lastStep.state),
          moment(lastStep.atMs),
          actedBy(lastStep),
        ])}
      />
      <Sentences
        title="What was in force"
        list={switches.map(({ version, atMs }) => `${version} from ${moment(atMs)} UTC`)}
      />
    </>
  );
}

/** One release or revision: the result of its check, its history, and the decisions that are open. */
export function ReleaseView({ api, game, version }: { api: Api; game: string; version: string }) {
  const { value, error } = usePoll(useFreshKey(`release ${game} ${version}`), 2000, () =>
    Promise.all([
      api.any("StudioService/GetRelease", { game, version }),
      api.any("StudioService/ListReleases", { game }),
    ]),
  );
  const [release, versions = []] = [value?.[0].release, value?.[1].releases];
  const stops = useStops(api, game);
  const review = release?.review;
  const outdated = Boolean(review?.newComparison) && ["checked", "approved"].includes(release?.state ?? "");
  return (
    <>
      <h1>
        {game} {version}
      </h1>
      <p>
        {release ? <ReleaseState release={release} /> : (error ?? "…")}
        {release && <StopStates release={release} stops={stops} />}
        {outdated && ", but needs a new review"}
      </p>
      {release?.revises && (
        <p>
          This revises the front end and rules of{" "}
          <a href={linkTo("games/release", { game, version: release.revises })}>{release.revises}</a>.
        </p>
      )}
      {release && <Alarms release={release} />}
      {release && <Decisions api={api} release={release} versions={versions} />}
      {release && <GameStops api={api} stops={stops} haltable={isInPlay(release) ? game : undefined} />}
      <OpenForm />
      <JackpotShares api={api} game={game} />
      {review && (
        <>
          <p>
            Report <code title={release.report}>{release.report.slice(0, 12)}</code>: {review.summary}
          </p>
          <Sentences title="What was shown" list={review.shown} />
          <RulesChanges review={review} />
          <Sentences title="What is open" list={review.open} />
          <Sentences title="Warnings" list={review.warnings} />
          <Sentences title="Other pushes that did not pass" list={review.earlier} />
        </>
      )}
      {release?.report && <Checks api={api} report={release.report} revises={release.revises} />}
      {release && !release.report && <p class="quiet">It has no report. A built-in game is not checked here.</p>}
      {release && <Revisions release={release} />}
      <h2>History</h2>
      <Table
        label="History"
        head={["Time (UTC)", "State", "By", "Reason"]}
        rows={(release?.history ?? []).map((step, i) => [
          i,
          moment(step.atMs),
          step.acceptedReport ? "approved with open points" : stateName(step.state, step.shareX10000),
          actedBy(step),
          <div class="reason">{step.reason}</div>,
        ])}
      />
    </>
  );
}
