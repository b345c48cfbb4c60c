import { State, Table } from "../common/parts";
import type { GetPlacementResponse, ShardMove } from "./schema";

/** The number of remaining moves that are listed. */
const visibleMoves = 3;

function describe({ from, to, homeRegion, createOn }: ShardMove): string {
  const parts = {
    "create on": createOn.join(", "),
    from,
    to,
    "with its home in": homeRegion,
  };
  return Object.entries(parts)
    .flatMap((part) => (part[1] ? part : []))
    .join(" ");
}

/** Shows the progress of a rebalance, or nothing if none is running. */
export function Moves({ plan }: { plan: GetPlacementResponse | undefined }) {
  if (!plan || plan.movesDone >= plan.moves.length) return null;
  return (
    <>
      <h2>
        Rebalance: {plan.movesDone} of {plan.moves.length} moves done
      </h2>
      <Table
        label="Next moves"
        head={["Group", "Move", "State"]}
        rows={plan.moves
          .slice(plan.movesDone, plan.movesDone + visibleMoves)
          .map((move, i) => [
            i,
            move.shard === 0 ? "registry" : `shard ${move.shard}`,
            describe(move),
            <State tone={i === 0 ? "held" : "none"}>{i === 0 ? plan.waitingFor || "in progress" : "queued"}</State>,
          ])}
      />
    </>
  );
}
