import { nodes, operate } from "./browser.js";

/** Opens a wallet of the brand "demo" with 100,000 minor units. */
export async function newCustomer(player = crypto.randomUUID(), currency = "EUR") {
  const { wallet } = (await operate("OpenWallet", { player, currency, homeRegion: nodes[0].region })).wallet;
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
  const grant = (grantId, game, rounds, terms) =>
    operate("PromotionService/GrantFreeRounds", {
      wallet,
      grantId,
      games: [game],
      rounds,
      stakeMinor: 10,
      currency,
      expiresAtMs: Date.now() + 3_600_000,
      ...terms,
    });
  const launch = async (game, more) =>
    (await operate("LaunchService/Launch", { player, currency, game, mode: "real", ...more })).url;
  const statement = async () => (await operate("GetStatement", { wallet, limit: 500 })).lines;
  return { launch, statement, player, wallet, deposit, openSession, grant };
}
