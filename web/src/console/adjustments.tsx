// Adjustments of jackpots, which need two administrators.

import { type Currency, moment, money } from "../common/format";
import { State, Table } from "../common/parts";
import { parseDecimal } from "./actions";
import type { Api } from "./api";
import { Change } from "./change";
import { Offer } from "./desk";
import type { JackpotAdjustment, JackpotPotId, ListJackpotsResponse } from "./schema";

interface Props {
  api: Api;
  list: ListJackpotsResponse;
}

export const potName = (pot?: JackpotPotId) =>
  pot ? `${pot.operator}/${pot.pool}/${pot.tier} (${pot.currency})` : "the brand's own money";

/** Returns the pots by name. A new one has no account yet, and an ended one has no pool. */
function potsOf({ jackpots, accounts }: ListJackpotsResponse) {
  const defined = jackpots.flatMap(({ operator, exponent, pool: { id, currency, tiers } }) =>
    tiers.map(({ name }) => ({ pot: { operator, pool: id, currency, tier: name }, exponent })),
  );
  return new Map([...defined, ...accounts].map((one) => [potName(one.pot), one]));
}

function currencyOf(list: ListJackpotsResponse, pot: JackpotPotId): Currency {
  const known = potsOf(list).get(potName(pot));
  return { currency: known ? pot.currency : `minor ${pot.currency}`, exponent: known?.exponent ?? 0 };
}

export const potMoney = (list: ListJackpotsResponse, pot: JackpotPotId, minor: string) =>
  money(minor, currencyOf(list, pot));

const describe = (list: ListJackpotsResponse, { from, to, amountMinor }: JackpotAdjustment) =>
  `${potMoney(list, from ?? to, amountMinor)} from ${potName(from)} to ${potName(to)}`;

/** Proposes an adjustment, or approves the `proposed` one. */
function Adjust({
  api,
  list,
  proposed,
  onClose,
}: Props & { proposed?: JackpotAdjustment; onClose: (result: string) => void }) {
  const pots = potsOf(list);
  const read = (field: (name: string) => string, id: string) => {
    const [from, to] = ["From", "To"].map((name) => pots.get(field(name)));
    const either = from ?? to;
    if (!either || from === to) throw new Error("Choose one pot, or two different ones.");
    const amountMinor = String(parseDecimal(field("amount"), either.exponent));
    return { id, from: from?.pot, to: to?.pot, amountMinor } as JackpotAdjustment;
  };
  return (
    <Change
      title={proposed ? "Approve an adjustment" : "Adjust a pot"}
      onClose={onClose}
      prepare={(field, key) => {
        const request = { adjustment: proposed ?? read(field, key), person: field("person"), reason: field("reason") };
        const what = describe(list, request.adjustment);
        return {
          question: `Move ${what}?`,
          send: async () => {
            const { status } = await api.any("BrandService/AdjustJackpot", request);
            return status.appliedAtMs === "0" ? "The adjustment needs a second approver." : `Moved ${what}.`;
          },
        };
      }}
    >
      {!proposed && (
        <>
          {["From", "To"].map((side) => (
            <label key={side}>
              {side}
              <select name={side}>
                {[potName(), ...pots.keys()].map((name) => (
                  <option key={name} value={name}>
                    {name}
                  </option>
                ))}
              </select>
            </label>
          ))}
          <label>
            Amount <input name="amount" inputMode="decimal" size={14} autocomplete="off" required />
          </label>
        </>
      )}
      <label>
        Your name <input name="person" size={16} maxLength={64} autocomplete="off" required />
      </label>
    </Change>
  );
}

export function Adjustments({ api, list }: Props) {
  const offer = (label: string, proposed?: JackpotAdjustment) =>
    api.can("admin") && (
      <Offer label={label} form={(onClose) => <Adjust api={api} list={list} proposed={proposed} onClose={onClose} />} />
    );
  return (
    <>
      <div class="row titled">
        <h2>Adjustments</h2>
        {offer("Adjust a pot")}
      </div>
      <Table
        label="Adjustments"
        head={["Adjustment", "State (UTC)", "Approvers", "Reason"]}
        rows={list.adjustments.map(({ adjustment, approvers, reason, appliedAtMs, expiresAtMs }, i) => [
          i,
          <div class="reason">{describe(list, adjustment)}</div>,
          appliedAtMs === "0" ? (
            <>
              <State tone="held">pending until {moment(expiresAtMs)}</State> {offer("Approve", adjustment)}
            </>
          ) : (
            `applied ${moment(appliedAtMs)}`
          ),
          approvers.join(", "),
          <span class="prose">{reason}</span>,
        ])}
      />
    </>
  );
}
