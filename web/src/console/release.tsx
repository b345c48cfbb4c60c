import { useState } from "preact/hooks";
import { moment, percent, plural } from "../common/format";
import { State, Table } from "../common/parts";
import { usePoll } from "../common/poll";
import { messageOf } from "../common/site";
import { actedBy } from "./actor";
import { Alarms } from "./alarms";
import { type Api, Refusal } from "./api";
import { linkTo } from "./route";
import { RulesChanges } from "./rules-changes";
import type { Release } from "./schema";

export function ReleaseState({ release: { state, check, canaryShareX10000 } }: { release: Release }) {
  if (state === "needs_review") return <State tone="held">needs review</State>;
  if (!check) return <>{state === "canary" ? `canary for ${canaryShareX10000 / 100} %` : state}</>;
  const minutes = Math.ceil(Number(check.remainingMs) / 60_000);
  return (
    <>
      checking on {check.node}: {check.stage}
      {minutes > 0 && `, about ${plural(minutes, "minute")} left`}
    </>
  );
}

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

function Acceptance({ api, release: { game, version }, digest }: { api: Api; release: Release; digest: string }) {
  const [busy, setBusy] = useState(false);
  const [error, setError] = useState("");
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const form = new FormData(event.target as HTMLFormElement);
    const [person, reason] = [String(form.get("person")), String(form.get("reason"))];
    setBusy(true);
    setError("");
    api
      .any("StudioService/MoveRelease", { game, version, to: "approved", acceptReport: digest, person, reason })
      .catch((cause) => {
        setBusy(false);
        setError(
          `${cause instanceof Refusal ? "Refused" : "Not confirmed, so check the history"}: ${messageOf(cause)}`,
        );
      });
  };
  return (
    <>
      <p class="quiet">Your reason stays in the release's history and in the audit log.</p>
      <form class="row" onSubmit={submit}>
        <label>
          Your name <input name="person" size={14} maxLength={128} required />
        </label>
        <label>
          Reason <input name="reason" size={30} maxLength={512} autocomplete="off" required />
        </label>
        <button type="submit" disabled={busy}>
          Accept the open points and approve
        </button>
      </form>
      <p role="alert" class="held">
        {error}
      </p>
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
          lastStep.state.replace("_", " "),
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

/** One release or revision: the result of its check, its history and, if it needs review, its approval. */
export function ReleaseView({ api, game, version }: { api: Api; game: string; version: string }) {
  const { value, error } = usePoll(`release ${game} ${version}`, 2000, () =>
    api.any("StudioService/GetRelease", { game, version }),
  );
  const release = value?.release;
  const review = release?.review;
  const outdated = Boolean(review?.newComparison) && ["checked", "approved"].includes(release?.state ?? "");
  const digest = review?.newComparison || (release?.report ?? "");
  return (
    <>
      <h1>
        {game} {version}
      </h1>
      <p>
        {release ? <ReleaseState release={release} /> : (error ?? "…")}
        {outdated && ", but needs a new review"}
      </p>
      {release?.revises && (
        <p>
          This revises the front end and rules of{" "}
          <a href={linkTo("games/release", { game, version: release.revises })}>{release.revises}</a>.
        </p>
      )}
      {release && <Alarms release={release} />}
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
      {review && (release.state === "needs_review" || outdated) && (
        <>
          <h2>Approval</h2>
          {api.roles.includes("admin") ? (
            // A new report or comparison clears the form, so that a reason is never sent for one that was not read.
            <Acceptance key={version + digest} api={api} release={release} digest={digest} />
          ) : (
            <p class="quiet">Accepting the open points needs a token with the role admin.</p>
          )}
        </>
      )}
      {release && <Revisions release={release} />}
      <h2>History</h2>
      <Table
        label="History"
        head={["Time (UTC)", "State", "By", "Reason"]}
        rows={(release?.history ?? []).map((step, i) => [
          i,
          moment(step.atMs),
          step.acceptedReport ? "approved with open points" : step.state.replace("_", " "),
          actedBy(step),
          <div class="reason">{step.reason}</div>,
        ])}
      />
    </>
  );
}
