import { usePoll } from "../common/poll";
import { type Api, Refusal } from "./api";
import { Change } from "./change";
import { Offer } from "./desk";
import { type Move, movesOf } from "./release-moves";
import { stateName } from "./release-state";
import type { MoveReleaseRequest, Release } from "./schema";

const lastStepOf = ({ history }: Release) => JSON.stringify(history.at(-1));

/**
 * Sends a move, unless the release has moved since the form opened, because the same request could then have another
 * effect. A move has no idempotency key, so after a failure the release shows whether an attempt was applied.
 */
async function send(api: Api, before: Release, request: Partial<MoveReleaseRequest>): Promise<void> {
  const asked = { game: before.game, version: before.version };
  const read = async () => (await api.any("StudioService/GetRelease", asked).catch(() => undefined))?.release;
  try {
    const now = await read();
    if (now && lastStepOf(now) !== lastStepOf(before)) {
      const change = `the release has changed to ${stateName(now.state, now.canaryShareX10000)} since this form opened`;
      throw new Refusal(change, "changed", "Close the form, and decide again.");
    }
    await api.any("StudioService/MoveRelease", request);
  } catch (error) {
    const now = await read();
    const applied = request.clearAlarm
      ? now?.alarms.every(({ mode }) => mode !== request.clearAlarm)
      : now?.history
          .slice(before.history.length)
          .some((step) => step.state === request.to && step.reason === request.reason);
    if (applied) return;
    if (error instanceof Refusal)
      error.message += `. ${error.code === "second_person_required" ? "It needs a second approver. " : ""}${error.hint}`;
    throw error;
  }
}

/** The form keeps the release as it was when the form opened, so it never accepts a report that was not read. */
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
  const { game, version } = release;
  const [name, to] = [`${game} ${version}`, "to" in move.request ? move.request.to : ""];
  return (
    <Change
      title={`${name}: ${move.label}`}
      onClose={onClose}
      prepare={(field) => {
        const shareX10000 = Math.round(Number(field("share")) * 100);
        const person = api.claims.personal ? api.claims.person : field("person");
        const result = `${to === "canary" ? "a " : ""}${stateName(to, shareX10000)}`;
        return {
          question: `${to ? `${name} will be ${result}` : move.label}. ${move.effect}`,
          send: async () => {
            await send(api, release, { game, version, ...move.request, shareX10000, person, reason: field("reason") });
            return to ? `${name} is ${result}.` : `The alarm of ${name} is cleared.`;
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
