import { moment, money } from "../common/format";
import { State } from "../common/parts";
import { sparingly, usePoll } from "../common/poll";
import { isUndelivered } from "../round/money";
import type { Api } from "./api";
import { toneOfDelivery } from "./marks";
import { Missing } from "./missing";
import { CasinoEntries, Entries } from "./statement";

interface Props {
  api: Api;
  wallet: string;
  id: string;
}

function useTransaction({ api, wallet, id }: Props) {
  return usePoll(id, sparingly, async () => {
    for (let cursor = ""; ;) {
      const found = await api.any("OperatorService/LookUpTransaction", { wallet, transactionId: id, cursor });
      if (!found.nextCursor) return found;
      cursor = found.nextCursor;
    }
  });
}

function Meaning({ of: { meaning, delivery } }: { of: { meaning: string; delivery: string } }) {
  return (
    <p class="prose">
      <State tone={toneOfDelivery(delivery)}>{meaning}</State>{" "}
      {isUndelivered(delivery) && <a href="#outbox">Open the outbox</a>}
    </p>
  );
}

/** Says why the casino does not have a round's win, or who has settled it. */
export function Delivery(props: Props) {
  const polled = useTransaction(props);
  return polled.value ? <Meaning of={polled.value} /> : <Missing from={polled} what="The details are not available" />;
}

/** A payment and its reversal, or a bet, win or cancellation that a casino was sent. */
export function Transaction(props: Props) {
  const polled = useTransaction(props);
  const found = polled.value;
  const lines = found ? [found.transaction, found.reversal].filter(Boolean) : [];
  const Table = found?.casinoRound ? CasinoEntries : Entries;
  return (
    <>
      <h2>
        Transaction <code>{props.id}</code>
      </h2>
      <Missing from={polled} what="The transaction is not available" />
      {found && <Meaning of={found} />}
      {found && Number(found.betTimeMs) > 0 && (
        <p>
          The bet of {money(found.betMinor, found)} was made at {moment(found.betTimeMs)} UTC.
        </p>
      )}
      {found && lines.length > 0 && <Table label="Transaction" lines={lines} currency={found} />}
    </>
  );
}
