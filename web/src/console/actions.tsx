import { useState } from "preact/hooks";
import { money, plural } from "../common/format";
import { usePoll } from "../common/poll";
import { type Api, Refusal } from "./api";
import { Change } from "./change";
import { Offer } from "./desk";
import { isTime, limitFields, limitName, limitValue, setLimit } from "./limits";
import { Missing } from "./missing";
import { blockTerms, describeBlock, describeSignOut } from "./results";
import type { Wallet } from "./schema";

interface Props {
  api: Api;
  wallet: Wallet;
  player: string;
  title: string;
  onClose: (result: string) => void;
}

const dayMS = 86_400_000;

/** Parses a decimal into units of 10^-exponent. It takes no commas, which mean different things to different people. */
export function parseDecimal(text: string, exponent: number): bigint {
  const [, whole, fraction = ""] = /^(\d{1,18})(?:\.(\d+))?$/.exec(text) ?? [];
  if (!whole || fraction.length > exponent)
    throw new Error(`Instead of "${text}", enter a number such as ${(1500).toFixed(exponent)}.`);
  return BigInt(whole + fraction.padEnd(exponent, "0"));
}

const termDays = {
  "1 day": 1,
  "1 week": 7,
  "1 month": 31,
  "6 weeks": 42,
  "3 months": 92,
  "6 months": 184,
  "1 year": 366,
  "5 years": 1827,
  "No end": 0,
};

/** The player's id comes from the link, which could name someone else. */
async function checkOwner(api: Api, wallet: Wallet | undefined, player: string) {
  if (!wallet) return;
  const { wallets } = await api.any("ProtectionService/ListBlocks", { player });
  if (!wallets.includes(wallet.wallet)) throw new Refusal("the wallet is another player's", "wrong_player");
}

/** Returns the end of a term, or 0 if it has none. A date includes the whole of that day. */
function endOfTerm(term: string, date: string): number {
  if (term !== "date") return Number(term) && Date.now() + Number(term) * dayMS;
  const untilMS = Date.parse(date) + dayMS;
  if (!(untilMS > Date.now())) throw new Error("Enter a last day that is not in the past.");
  return untilMS;
}

function Exclude({ api, wallet, player, ...form }: Omit<Props, "wallet"> & { wallet?: Wallet }) {
  const [days, setDays] = useState("");
  return (
    <Change
      {...form}
      prepare={(field, key) => {
        const [untilMs, selfExclusion] = [String(endOfTerm(days, field("date"))), field("kind") === "self"];
        const [term, ending] = blockTerms(selfExclusion, untilMs);
        return {
          question: `${selfExclusion ? "Exclude" : "Block"} ${player} from play and deposits ${term}? ${ending}`,
          send: async () => {
            await checkOwner(api, wallet, player);
            const by = { person: api.claims.person, reason: field("reason") };
            const request = { player, key, untilMs, selfExclusion, allowUnknownPlayer: !wallet, ...by };
            return describeBlock(await api.any("OperatorService/BlockPlayer", request), key);
          },
        };
      }}
    >
      <label>
        Kind
        <select name="kind" required>
          <option value="">Choose</option>
          <option value="self">Self-exclusion</option>
          <option value="block">Block that staff can lift</option>
        </select>
      </label>
      <label>
        Term
        <select required value={days} onChange={(event) => setDays(event.currentTarget.value)}>
          <option value="">Choose</option>
          {Object.entries(termDays).map(([name, days]) => (
            <option key={name} value={days}>
              {name}
            </option>
          ))}
          <option value="date">Until a date</option>
        </select>
      </label>
      {days === "date" && (
        <label>
          Last day (UTC) <input name="date" type="date" required />
        </label>
      )}
    </Change>
  );
}

function SetLimit({ api, wallet, title, onClose }: Props) {
  const [kind, setKind] = useState("daily_loss");
  return (
    <Change
      title={title}
      onClose={onClose}
      prepare={(field, key) => {
        const [text, name] = [field("value"), limitName(kind).toLowerCase()];
        const value = String(isTime(kind) ? parseDecimal(text, 0) * 60_000n : parseDecimal(text, wallet.exponent));
        const change = value === "0" ? `Remove the ${name}?` : `Set the ${name} to ${limitValue(kind, value, wallet)}?`;
        const when =
          kind === "reality_check_interval"
            ? "The change applies at once."
            : "A stricter limit applies at once. Raising or removing a limit takes at least 24 hours.";
        return {
          question: `${change} ${when}`,
          send: () => setLimit(api, wallet, kind, value, { key, reason: field("reason") }),
        };
      }}
    >
      <label>
        Kind
        <select value={kind} onChange={(event) => setKind(event.currentTarget.value)}>
          {Object.keys(limitFields).map((one) => (
            <option key={one} value={one}>
              {limitName(one)}
            </option>
          ))}
        </select>
      </label>
      <label>
        {isTime(kind) ? "Minutes" : wallet.currency} (0 for none)
        <input name="value" inputMode="decimal" size={14} autocomplete="off" required />
      </label>
    </Change>
  );
}

function Grant({ api, wallet, title, onClose }: Props) {
  const listed = usePoll("", 600_000, () => api.any("PlayerService/ListGames", {}));
  return (
    <Change
      title={title}
      onClose={onClose}
      prepare={(field, grantId) => {
        const request = {
          wallet: wallet.wallet,
          currency: wallet.currency,
          grantId,
          games: [field("game")],
          rounds: Number(field("rounds")),
          stakeMinor: String(parseDecimal(field("stake"), wallet.exponent)),
          maxWinMinor: String(parseDecimal(field("maxWin") || "0", wallet.exponent)),
          expiresAtMs: String(Date.now() + Number(field("days")) * dayMS),
          reason: field("reason"),
        };
        const rounds = `${plural(request.rounds, "free round")} of ${field("game")} at ${money(request.stakeMinor, wallet)}`;
        const totalMinor = BigInt(request.stakeMinor) * BigInt(request.rounds);
        return {
          question: `Grant ${rounds}? The stakes total ${money(totalMinor, wallet)}.`,
          send: () => api.any("PromotionService/GrantFreeRounds", request).then(() => `Granted ${rounds}.`),
        };
      }}
    >
      <Missing from={listed} what="The games are not available" />
      <label>
        Game
        <select name="game" required>
          {listed.value?.games.map(({ id, enabled }) => enabled && <option key={id}>{id}</option>)}
        </select>
      </label>
      <label>
        Rounds <input name="rounds" type="number" min={1} max={10_000} required />
      </label>
      <label>
        Stake ({wallet.currency}) <input name="stake" inputMode="decimal" size={10} autocomplete="off" required />
      </label>
      <label>
        Maximum win (optional) <input name="maxWin" inputMode="decimal" size={16} autocomplete="off" />
      </label>
      <label>
        Days valid <input name="days" type="number" min={1} max={365} defaultValue="7" required />
      </label>
    </Change>
  );
}

function SignOut({ api, wallet, player, ...form }: Props) {
  return (
    <Change
      {...form}
      prepare={(field, key) => ({
        question: `Sign ${player} out of all games? This does not sign them out of the casino, or stop a new launch.`,
        send: async () => {
          await checkOwner(api, wallet, player);
          return describeSignOut(await api.any("ProtectionService/SignOut", { player, key, reason: field("reason") }));
        },
      })}
    />
  );
}

const actions = [
  { title: "Exclude the player", permission: "protection", needsPlayer: true, Form: Exclude },
  { title: "Sign the player out", permission: "protection", needsPlayer: true, Form: SignOut },
  { title: "Set a limit", permission: "protection", needsPlayer: false, Form: SetLimit },
  { title: "Grant free rounds", permission: "promotions", needsPlayer: false, Form: Grant },
] as const;

/** The changes that the token may make. A player without a wallet can only be excluded. */
export function Actions({ api, wallet, player }: Pick<Props, "api" | "player"> & { wallet?: Wallet }) {
  return (
    <div class="row">
      {actions
        .filter(({ permission, needsPlayer }) => api.can(permission) && (player || !needsPlayer))
        .map(({ title, Form }) => {
          const props = { api, player, title };
          const form = wallet
            ? (onClose: Props["onClose"]) => <Form {...props} wallet={wallet} onClose={onClose} />
            : Form === Exclude && ((onClose: Props["onClose"]) => <Exclude {...props} onClose={onClose} />);
          return form && <Offer key={title} label={title} form={form} />;
        })}
    </div>
  );
}
