// The lookups behind the search box. Any text can be a player's or a transaction's id, even if it looks like a
// wallet's, so a search runs all of them. None of them writes to the ledger.

import { moment, money, plural } from "../common/format";
import { type Api, Refusal } from "./api";
import { roundLink, walletLink } from "./route";

export interface Match {
  kind: string;
  id: string;
  detail: string;
  link: string;
}

const maxPlayerBytes = 128;

export const mayBePlayer = (text: string) => text.trim() !== "" && new Blob([text.trim()]).size <= maxPlayerBytes;

export async function findPlayer(api: Api, text: string): Promise<Match[]> {
  const player = text.trim();
  if (!mayBePlayer(player)) return [];
  if (!api.can("read-players")) throw new Error("the token has no role operator, support or read-players");
  const { wallets, blocks } = await api.any("ProtectionService/ListBlocks", { player });
  if (wallets.length + blocks.length === 0) return [];
  const detail = `${plural(wallets.length, "wallet")}, ${plural(blocks.length, "block")}`;
  return [{ kind: "Player", id: player, detail, link: walletLink(wallets[0] ?? "", { player }) }];
}

async function walletExists(api: Api, wallet: string): Promise<boolean> {
  try {
    if (api.can("read-players")) return Boolean(await api.any("OperatorService/GetWallet", { wallet }));
  } catch (error) {
    if (!(error instanceof Refusal && ["unknown_wallet", "wrong_operator"].includes(error.code))) throw error;
  }
  if (!api.can("cluster auditor") && api.can("read-players")) return false;
  return (await api.any("ReportService/ListRounds", { wallet, limit: 1 })).rounds.length > 0;
}

/** A round's id is its wallet's id and a number. The round's own page says if the wallet has no such round. */
export async function findWalletOrRound(api: Api, text: string): Promise<Match[]> {
  const id = text.trim().toLowerCase();
  const [, wallet, round] = /^([0-9a-f]{32})(-[1-9]\d*)?$/.exec(id) ?? [];
  if (!wallet || !(await walletExists(api, wallet))) return [];
  return [{ kind: round ? "Round" : "Wallet", id, detail: "", link: round ? roundLink(id) : walletLink(id) }];
}

export async function findTransactions(api: Api, text: string): Promise<Match[]> {
  // Surrounding spaces usually come from pasting, but they can be part of the id.
  const found = [...new Set([text, text.trim() || text])].map(async (transaction) => {
    const { transactions } = await api.any("ReportService/ListTransactions", { transactionId: transaction });
    return transactions.map((t) => ({
      kind: "Transaction",
      id: t.transactionId,
      detail: `${t.operator}: ${t.kind}, ${money(t.amountMinor, t)}, ${moment(t.timeMs)} UTC`,
      link: walletLink(t.wallet, { transaction }),
    }));
  });
  return (await Promise.all(found)).flat();
}

/** Returns the round id in the id of a casino's round or transaction, or "". A casino may store it as a UUID. */
export const casinoRoundOf = (text: string) =>
  /^([0-9a-f]{32})(bet|win|cancel)?$/.exec(text.trim().toLowerCase().replaceAll("-", ""))?.[1] ?? "";

/** Asks the ledger, which also knows the bets that were not played. */
async function findBet(api: Api, id: string): Promise<Match[]> {
  const transactionId = `${id}-bet`;
  const found = await api.any("OperatorService/LookUpTransaction", { transactionId });
  if (!found.wallet) return [];
  const detail = `${money(found.betMinor, found)}, ${moment(found.betTimeMs)} UTC`;
  const { round, walletSeq } = found.transaction ?? {};
  if (round) return [{ kind: "Casino round", id, detail, link: roundLink(round, walletSeq) }];
  return [{ kind: "Bet without a round", id, detail, link: walletLink(found.wallet, { transaction: transactionId }) }];
}

export async function findCasinoRound(api: Api, text: string): Promise<Match[]> {
  const id = casinoRoundOf(text);
  if (!id) return [];
  const inLedger = api.can("read-players") ? await findBet(api, id) : [];
  if (inLedger.length > 0) return inLedger;
  try {
    const { round } = await api.any("ReportService/GetRound", { round: id });
    const detail = `${round.operator}: ${round.game}, ${moment(round.openedAtMs)} UTC`;
    return [{ kind: "Casino round", id, detail, link: roundLink(round.round) }];
  } catch (error) {
    if (!(error instanceof Refusal && error.code === "unknown_round")) throw error;
    if (api.can("read-players")) return [];
    throw new Error("a bet that was not played needs a token with the role operator, support or read-players");
  }
}
