// The changes that belong to one block, grant or limit.

import { moment, plural } from "../common/format";
import type { Api } from "./api";
import { Change } from "./change";
import { Offer } from "./desk";
import { hasOwnIncrease, limitName, limitValue, setLimit } from "./limits";
import { describeCancellation, describeLift, kindOfBlock } from "./results";
import type { BlockRecord, FreeRounds, PlayerLimit, Wallet } from "./schema";

interface Props {
  label: string;
  title: string;
  question: string;
  send: (reason: string, key: string) => Promise<string>;
}

function RowAction({ label, title, question, send }: Props) {
  return (
    <Offer
      label={label}
      form={(onClose) => (
        <Change
          title={title}
          onClose={onClose}
          prepare={(field, key) => ({ question, send: () => send(field("reason"), key) })}
        />
      )}
    />
  );
}

const hasPassed = (ms: string) => ms !== "0" && Number(ms) <= Date.now();

export function LiftBlock({ api, player, block }: { api: Api; player: string; block: BlockRecord }) {
  if (!api.can("protection") || (block.selfExclusion && !hasPassed(block.untilMs))) return null;
  const kind = kindOfBlock(block);
  const caution = block.selfExclusion ? " Do so only if the player has asked to return." : "";
  return (
    <RowAction
      label="Lift"
      title={`Lift the ${kind}`}
      question={`Lift the ${kind} of ${player} from ${moment(block.timeMs)} UTC ("${block.reason}")?${caution}`}
      send={async (reason, key) => {
        const request = { player, key, reason, person: api.claims.person, blockId: block.blockId };
        return describeLift(await api.any("OperatorService/UnblockPlayer", request), block);
      }}
    />
  );
}

export function CancelGrant({ api, wallet, grant }: { api: Api; wallet: string; grant: FreeRounds }) {
  if (!api.can("promotions") || grant.state !== "active") return null;
  const rounds = `${plural(grant.roundsLeft, "unplayed free round")} of ${grant.games.join(", ")}`;
  return (
    <RowAction
      label="Cancel grant"
      title="Cancel the grant"
      question={`Cancel ${rounds}? The player keeps what they have won, and can finish a round that has started.`}
      send={async (reason) => {
        const done = await api.any("PromotionService/CancelFreeRounds", { wallet, grantId: grant.grantId, reason });
        return describeCancellation(done);
      }}
    />
  );
}

export function LimitActions({ api, wallet, limit }: { api: Api; wallet: Wallet; limit: PlayerLimit }) {
  const { kind, value, pendingValue, pendingAtMs } = limit;
  if (!api.can("protection") || !hasOwnIncrease(limit)) return null;
  const change = `the change of the ${limitName(kind).toLowerCase()} to ${limitValue(kind, pendingValue, wallet)}`;
  return (
    <div class="row">
      {limit.needsConfirmation && hasPassed(pendingAtMs) && (
        <RowAction
          label="Confirm increase"
          title="Confirm the increase"
          question={`Has the player confirmed ${change} since ${moment(pendingAtMs)} UTC? It applies at once.`}
          send={(reason, key) => setLimit(api, wallet, kind, pendingValue, { reason, key, confirm: true })}
        />
      )}
      <RowAction
        label="Cancel increase"
        title="Cancel the increase"
        question={`Cancel ${change}? A new increase waits 24 hours again.`}
        send={(reason, key) => setLimit(api, wallet, kind, value, { reason, key })}
      />
    </div>
  );
}
