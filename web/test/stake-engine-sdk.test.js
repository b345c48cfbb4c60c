// Plays a front end that behaves like Stake Engine's web-sdk. cmd/edgereel/e2e/stake_engine_test.go releases it.
import assert from "node:assert/strict";
import { test } from "node:test";
import { button, nodes, operate, sees, serve, tab } from "./browser.js";
import { inspect, phone } from "./phone.js";

const game = "zinc-mine";
const setBrand = (change) => operate("BrandService/SetBrand", { reason: "a test", ...change });
const started = (page) => page.waitForFunction("self.started");
const spun = (page, count) => page.waitForFunction(`spins === ${count}`);

async function spin(page, count) {
  await button(page, "Spin").click();
  await spun(page, count);
}

/** Presses a button that loads the game again. */
async function reloadWith(page, name, within = page) {
  await page.evaluate("delete self.started");
  await button(within, name).click();
  await started(page);
}

async function newPlayer(amountMinor, currency = "EUR") {
  const player = crypto.randomUUID();
  const { wallet } = (await operate("OpenWallet", { player, currency, homeRegion: nodes[0].region })).wallet;
  const deposit = (amountMinor) =>
    operate("Deposit", { wallet, transactionId: crypto.randomUUID(), amountMinor, currency });
  await deposit(amountMinor);
  const launch = async (more) =>
    (await operate("LaunchService/Launch", { player, currency, game, mode: "real", ...more })).url;
  return {
    player,
    wallet,
    deposit,
    launch,
    open: async (page, more) => page.goto(await launch(more)).then(() => started(page)),
    rounds: async () => Number((await operate("GetWallet", { wallet })).wallet.sessions[0].rounds ?? 0),
  };
}

test("without autoplay, every bet needs its own press, and the brand learns what is not enforced", async (t) => {
  const [page, player] = [await phone(t), await newPlayer(10_000)];
  await player.open(page);
  await page.evaluate("spin(3)");
  const loaded = await page.evaluate('performance.getEntriesByType("resource").map(({ name }) => name).join()');
  assert.doesNotMatch(loaded, /edgereel-adapter/, "the node's adapter replaces the one that was pushed");
  assert.match(loaded, /edgereel-game/);

  const warningsOf = async (change) => (await setBrand(change)).warnings ?? [];
  const profile = (presentation) => ({ profile: { name: "strict", presentation } });
  t.after(() => setBrand({ profileName: "none", removeCatalogue: true }));
  assert.deepEqual(await warningsOf(profile({ noAutoplay: true })), []);
  const named = /^the Stake Engine adapter cannot enforce no_turbo of profile strict in these games: zinc-mine;/;
  assert.match(String(await warningsOf(profile({ noAutoplay: true, noTurbo: true }))), named);
  assert.deepEqual(await warningsOf({ catalogue: { games: [{ game: "harbor-lines" }] } }), []);
  const catalogue = { games: [{ game: "harbor-lines" }, { game }] };
  for (const _ of ["changed", "repeated"]) assert.match(String(await warningsOf({ catalogue })), named);

  await player.open(page);
  await spin(page, 1);
  await button(page, "Auto").tap();
  await sees(page, "you must start each round yourself. This round costs €0.10.");
  await inspect(page, "stake-engine-confirm");
  assert.equal(await player.rounds(), 5);
  await button(page, "Place the bet").click();
  await spun(page, 3);
  await reloadWith(page, "Stop");
  assert.equal(await player.rounds(), 6);

  await page.evaluate("onkeydown = onkeyup = () => void (self.bet ??= spin(1).then(() => delete self.bet)); 0");
  await page.keyboard.down("Space");
  await spun(page, 1);
  await page.keyboard.down("Space"); // the key repeats
  await sees(page, "Place this bet?");
  await page.keyboard.up("Space");
  await reloadWith(page, "Stop");
  await page.evaluate('dispatchEvent(new PointerEvent("pointerdown")); void spin(1)');
  await sees(page, "Place this bet?");
  assert.equal(await player.rounds(), 7);
});

test("a refusal is explained in the brand's language, and the player plays on", async (t) => {
  const texts = { page: { noBet: "Ingen insats", continue: "Fortsätt" }, errors: { stake_limit: "Välj <b>om</b>." } };
  await setBrand({ languageJson: JSON.stringify({ language: "sv", ...texts }) });
  await setBrand({ catalogue: { bets: [{ currency: "EUR", levelsMinor: [20, 100, 200] }], games: [{ game }] } });
  t.after(() => setBrand({ removeLanguage: "sv" }).then(() => setBrand({ removeCatalogue: true })));
  const [page, player] = [await phone(t), await newPlayer(145)];
  await player.open(page, { language: "sv" });
  assert.equal(await page.evaluate("query.lang"), "en");
  await button(page, "Raise").click();
  await button(page, "Spin").click();
  await sees(page.getByRole("dialog", { name: "Ingen insats" }), "Välj <b>om</b>.");
  assert.equal(await page.locator("edgereel-overlay").getAttribute("lang"), "sv");
  await reloadWith(page, "Fortsätt");
  await spin(page, 1);
});

test("a limit is explained, and the game is not loaded again until its page can be", async (t) => {
  const [page, player] = [await phone(t), await newPlayer(10_000)];
  const limit = { key: "l", reason: "a test", currency: "EUR", dailyLossMinor: 150 };
  await operate("ProtectionService/SetLimits", { wallet: player.wallet, ...limit });
  await player.open(page, { lobbyUrl: "https://casino.example" });
  await button(page, "Raise").click();
  await button(page, "Spin").click();
  await sees(page, "your limit is €1.50. You have €1.50 left of that limit. A stake of €1.00 or less is within it.");
  await inspect(page, "stake-engine-refusal");
  await page.evaluate(`{ const real = fetch; self.down = true;
    fetch = (url, init) => (down && init?.method === "HEAD" ? Promise.reject(new TypeError()) : real(url, init)); } 0`);
  await button(page, "Continue").click();
  await sees(page, "Reconnecting.");
  await page.evaluate("delete self.started; down = false");
  await started(page);
  await spin(page, 1);
});

test("a deposit becomes playable, and the lobby hears of the stake before the result", async (t) => {
  const [page, player] = [await tab(t), await newPlayer(5)];
  const listen = "self.heard = []; onmessage = ({ data }) => heard.push(data.state ?? data.balanceMinor ?? data.type)";
  const lobbyUrl = await serve(t, `<iframe width="800" height="600"></iframe><script>${listen}</script>`);
  await page.goto(lobbyUrl);
  await page
    .locator("iframe")
    .evaluate((frame, src) => frame.setAttribute("src", src), await player.launch({ lobbyUrl }));
  const [, frame] = page.frames();
  await started(frame);
  await player.deposit(5000);
  await sees(frame, "Your balance is now €50.05.");
  await button(frame, "Continue").click();
  await frame.waitForFunction("self.started && balance === 50_050_000");
  await page.evaluate("heard.length = 0");
  await spin(frame, 1);
  await spin(frame, 2);
  await page.waitForFunction('heard.includes("ended")');
  const heard = (await page.evaluate("heard")).filter((message) => !["edgereel.ready", "5005"].includes(message));
  assert.deepEqual(heard.slice(0, 3), ["started", "4995", "ended"]);
});

test("a player lists their rounds, and watches a bonus of an earlier session", async (t) => {
  const [page, player] = [await phone(t), await newPlayer(10_000)];
  await player.open(page);
  const { round } = await page.evaluate('call("/wallet/play", { mode: "3_SCATTERS", amount: 200_000 })');
  await button(page, "History").click();
  await button(page, /Cost €2.00 · open$/).click();
  await sees(page, "This round cannot be shown again.");
  await page.evaluate('call("/wallet/end-round")');
  const { wallet } = player;
  const { token } = await operate("IssuePlayerToken", { player: player.player, wallet, ttlSeconds: 600 });
  await operate("PlayerService/CloseSession", { wallet, session: `${wallet}-1` }, token);
  await operate("ProtectionService/SignOut", { player: player.player, key: "k", reason: "a test" });
  await sees(page, "The game has stopped");

  const device = await phone(t);
  await player.open(device);
  await device.evaluate("spin(10)");
  const [{ session }] = (await operate("GetWallet", { wallet })).wallet.sessions;
  assert.match(session, /-2$/);
  const chooseBonus = async () => {
    await button(device, "History").click();
    await sees(device, "Choose a round");
    await inspect(device, "stake-engine-history");
    await button(device, "Show older rounds").click();
    await device.evaluate("delete self.started");
    await button(device, /^Round 1 .*Cost €2.00 · Return €/s).click();
  };
  await chooseBonus();
  const book = { payoutMultiplier: round.payoutMultiplier, costMultiplier: 10, state: round.state };
  assert.deepEqual(await (await started(device)).jsonValue(), book);
  assert.deepEqual(await device.evaluate("[query.mode, query.amount, query.currency]"), [
    "3_SCATTERS",
    "200000",
    "EUR",
  ]);
  await sees(device, "Replay of round 1 · Cost €2.00");
  await inspect(device, "stake-engine-replay");
  await assert.rejects(device.evaluate('call("/wallet/play", { mode: "BASE", amount: 100_000 })'), /not available/);
  await reloadWith(device, "Back to the game");
  assert.equal(await player.rounds(), 10);

  await device.evaluate('name = "withoutReplayMode"');
  await chooseBonus();
  await sees(device, "This round cannot be shown again.");
  await reloadWith(device, "Back to the game", device.getByRole("dialog"));
  await spin(device, 1);
});
