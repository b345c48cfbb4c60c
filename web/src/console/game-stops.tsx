// Halts and quarantines keep a released game from starting rounds. The shards store them, not the registry.

import { plural } from "../common/format";
import { State, Table } from "../common/parts";
import { usePoll } from "../common/poll";
import type { Api } from "./api";
import { Change } from "./change";
import { withAdvice } from "./decisions";
import { Offer, useFreshKey } from "./desk";
import type { GameStop, Release, SetGameRequest } from "./schema";

export interface Stops {
  list: GameStop[];
  /** The shards of the cluster, whether or not they could be read. */
  shards: number[];
  /** Says what could not be read, if anything. */
  gap: string;
}

/** Reads the stops of a game, or of all games. */
export function useStops(api: Api, game = ""): Stops {
  const { value, error } = usePoll(useFreshKey(`stops ${game}`), game ? 2000 : 5000, () =>
    api.any("StudioService/ListGameStops", { game }),
  );
  const silent = value?.silentShards ?? [];
  const unread = silent.length > 0 ? `no leader responded for ${shardNames(silent)}` : error;
  return {
    list: value?.stops ?? [],
    shards: [...(value?.shards ?? []), ...silent],
    gap: unread ? `Halts and quarantines may be missing: ${unread}` : "",
  };
}

const shardNames = (shards: number[]) => `${shards.length === 1 ? "shard" : "shards"} ${shards.join(", ")}`;

export const isInPlay = ({ state, pinned }: Release) => state === "live" || state === "canary" || pinned;

/** What follows the state of a release that is halted or quarantined. */
export function StopStates({ release, stops }: { release: Release; stops: Stops }) {
  const versions = ["", release.version, release.revises];
  const own = stops.list.filter(({ game, version }) => game === release.game && versions.includes(version));
  const kinds = isInPlay(release) ? [...new Set(own.map(({ kind }) => kind))] : [];
  return (
    <>
      {kinds.map((kind) => (
        <span key={kind}>
          , <StopState kind={kind} />
        </span>
      ))}
    </>
  );
}

function StopState({ kind }: { kind: string }) {
  return <State tone={kind === "halted" ? "held" : "act"}>{kind}</State>;
}

interface Switch {
  label: string;
  question: string;
  request: Partial<SetGameRequest>;
}

function SwitchOffer({ api, label, question, request }: Switch & { api: Api }) {
  const send = async (reason: string) => {
    const { positions } = await api.any("OperatorService/SetGame", { ...request, reason }).catch(withAdvice);
    return `${request.game} is ${request.enabled ? "resumed" : "halted"} in ${plural(positions.length, "shard")}.`;
  };
  return (
    <Offer
      label={label}
      form={(onClose) => (
        <Change
          title={label}
          onClose={onClose}
          prepare={(field) => ({ question, send: () => send(field("reason")) })}
        />
      )}
    />
  );
}

function halt(game: string): Switch {
  return {
    label: `Halt ${game}`,
    question:
      `No brand will get new rounds of any version of ${game} until someone resumes it. ` +
      "Open rounds can still be finished. Its studio can read the reason.",
    request: { game, enabled: false },
  };
}

/** One request lifts the halt and the quarantines. A shard refuses it if it has a stop that is not among these. */
function resume(game: string, stops: GameStop[]): Switch {
  const failed = stops.filter(({ kind }) => kind === "quarantined").map(({ version }) => version);
  const warning = ` That lifts the quarantine of ${failed.join(" and ")}, whose module may fail again.`;
  return {
    label: failed.length > 0 ? `Lift the quarantine and resume ${game}` : `Resume ${game}`,
    question: `${game} will take new rounds.${failed.length > 0 ? warning : ""}`,
    request: { game, enabled: true, seen: { stops } },
  };
}

/** Lists the stops, with a button for each game. `haltable` is the game of the stops, if it is in play. */
export function GameStops({ api, stops, haltable }: { api: Api; stops: Stops; haltable?: string | undefined }) {
  const games = [...new Set(stops.list.map(({ game }) => game))];
  const switches = games.map((game) =>
    resume(
      game,
      stops.list.filter((stop) => stop.game === game),
    ),
  );
  const halted = stops.list.flatMap(({ kind, shards }) => (kind === "halted" ? shards : []));
  const haltedEverywhere = halted.length > 0 && stops.shards.every((shard) => halted.includes(shard));
  if (haltable && !haltedEverywhere) switches.push(halt(haltable));
  return (
    <>
      {stops.list.length > 0 && (
        <>
          <h2>Halts and quarantines</h2>
          <Table
            label="Halts and quarantines"
            head={["Game", "State", "Shards", "By", "Reason"]}
            rows={stops.list.map(({ game, version, kind, shards, actor, reason }) => [
              `${game} ${version} ${shards}`,
              `${game} ${version}`.trim(),
              <StopState kind={kind} />,
              shards.join(", "),
              actor,
              <div class="reason">{reason || "See the audit log."}</div>,
            ])}
          />
        </>
      )}
      {stops.gap && <p class="quiet">{stops.gap}</p>}
      {api.can("admin") && switches.length > 0 && (
        <div class="row">
          {switches.map((one) => (
            <SwitchOffer key={one.label} api={api} {...one} />
          ))}
        </div>
      )}
    </>
  );
}
