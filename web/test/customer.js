import { operate } from "./browser.js";

/** Opens a wallet of the brand "demo" with 100,000 minor units. */
export async function newCustomer(player = crypto.randomUUID(), currency = "EUR") {
  const { wallet } = (await operate("OpenWallet", { player, currency, homeRegion: "eu-west" })).wallet;
  const deposit = (transactionId, amountMinor) => operate("Deposit", { wallet, transactionId, amountMinor, currency });
  await deposit(crypto.randomUUID(), 100_000);
  const { token } = await operate("IssuePlayerToken", { player, wallet, ttlSeconds: 3600 });
  /** Opens a session, and returns a function that plays its next step. */
  const openSession = async (game) => {
    const { session } = (await operate("PlayerService/OpenSession", { wallet, game, key: crypto.randomUUID() }, token))
      .session;
    let step = 0;
    return async (bet) => {
      const request = { wallet, session, step: ++step, mode: "base", stakeMinor: 10, ...bet };
      return { ...(await operate("PlayerService/Play", request, token)), session };
    };
  };
  const grant = (grantId, game, rounds) =>
    operate("PromotionService/GrantFreeRounds", {
      wallet,
      grantId,
      games: [game],
      rounds,
      stakeMinor: 10,
      currency,
      expiresAtMs: Date.now() + 3_600_000,
    });
  return { player, wallet, deposit, openSession, grant };
}
