import { usePoll } from "../common/poll";
import { type Api, Refusal } from "./api";
import { Change } from "./change";
import { Offer } from "./desk";
import { effectOf, type Move, movesOf } from "./release-moves";
import { stateName } from "./release-state";
import type { Release } from "./schema";

/** A node of v0.9.0 knows no etag. Its own console can still send a decision without one. */
const notUpgraded = "The node that responded has not been upgraded. Open the console at a node that is running.";

/** Adds the next step to a refusal. */
export function withAdvice(error: unknown): never {
  if (!(error instanceof Refusal)) throw error;
  const advice = [
    error.code === "second_person_required" && "It needs a second approver.",
    error.code === "stale" && "Cancel this form first.",
    error.code === "unknown_field" ? notUpgraded : error.hint,
  ];
  error.message += `. ${advice.filter(Boolean).join(" ")}`;
  throw error;
}

const describeState = (state: string, shareX10000: number) =>
  `${state === "canary" ? "a " : ""}${stateName(state, shareX10000)}`;

/** Describes the release that the cluster has returned, which may have changed again after the decision. */
function describeResult(now: Release, request: Move["request"]): string {
  const name = `${now.game} ${now.version}`;
  if ("clearAlarm" in request) {
    const raised = now.alarms.some(({ mode }) => mode === request.clearAlarm);
    return `The alarm of ${name} ${raised ? "was cleared, but has been raised again" : "is cleared"}.`;
  }
  const state = `${name} is ${describeState(now.state, now.canaryShareX10000)}.`;
  if (now.state !== request.to) return `The decision was applied, and the release has changed again since. ${state}`;
  return `${state} ${effectOf(now)}`.trim();
}

/** The form keeps the release as it was when the form opened. The registry compares its etag. */
function MoveForm({
  api,
  release,
  move,
  onClose,
}: {
  api: Api;
  release: Release;
  move: Move;
  onClose: (result: string) => void;
}) {
  const { game, version, etag } = release;
  const [name, to] = [`${game} ${version}`, "to" in move.request ? move.request.to : ""];
  return (
    <Change
      title={`${name}: ${move.label}`}
      onClose={onClose}
      prepare={(field) => {
        const shareX10000 = Math.round(Number(field("share")) * 100);
        const person = api.claims.personal ? api.claims.person : field("person");
        const request = { game, version, etag, ...move.request, shareX10000, person, reason: field("reason") };
        return {
          question: `${to ? `${name} will be ${describeState(to, shareX10000)}` : move.label}. ${move.effect}`,
          send: async () => {
            const response = await api.any("StudioService/MoveRelease", request).catch(withAdvice);
            return describeResult(response.release, move.request);
          },
        };
      }}
    >
      {to === "canary" && (
        <label>
          Share of wallets (%) <input name="share" type="number" min={0.01} max={100} step={0.01} required />
        </label>
      )}
      {!api.claims.personal && (
        <label>
          Your name <input name="person" size={16} maxLength={64} required />
        </label>
      )}
    </Change>
  );
}

/** The buttons with which an administrator moves a release. `versions` are the releases of its game. */
export function Decisions({ api, release, versions }: { api: Api; release: Release; versions: Release[] }) {
  const { person, personal } = api.claims;
  // If a cluster approves by name, two people can share a token.
  const byToken = usePoll(
    "approvals",
    60_000,
    async () => api.can("admin") && (await api.any("ClusterService/Status", {})).approvals === "by-token",
  ).value;
  if (!api.can("admin")) return <p class="quiet">Deciding on a release needs a token with the role admin.</p>;
  if (!release.etag) return <p class="quiet">{notUpgraded}</p>;
  const pushed = release.history.some(
    (step) =>
      step.state === "draft" &&
      (byToken ? step.actor.split("/").at(-1) === person : personal && step.person === person),
  );
  const { moves, obstacles } = movesOf(release, versions, pushed);
  return (
    <>
      <div class="row">
        {moves.map((move) => (
          <Offer
            key={move.label}
            label={move.label}
            form={(onClose) => <MoveForm api={api} release={release} move={move} onClose={onClose} />}
          />
        ))}
      </div>
      {obstacles.length > 0 && <p class="quiet">{obstacles.join(" ")}</p>}
    </>
  );
}
