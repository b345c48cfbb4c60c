// A seamless brand in USDT, whose casinos frame its games and the links to its rounds.
import assert from "node:assert/strict";
import { test } from "node:test";
import { audit, button, nodes, operate, playRound, sees, serve, tab } from "./browser.js";
import { inspect, phone } from "./phone.js";

const { EDGEREEL_CASINO, EDGEREEL_NOVA_TOKEN, EDGEREEL_DESK_TOKEN } = process.env;
const asNova = (procedure, request) => operate(procedure, request, EDGEREEL_NOVA_TOKEN);
const setBrand = (change) => operate("BrandService/SetBrand", { operator: "nova", reason: "a test", ...change });
const linkTo = async (round, language) =>
  (await operate("RoundLinkService/LinkRound", { round, language }, EDGEREEL_DESK_TOKEN)).url;
const started = async (frame) => (await frame.waitForFunction("self.started")).jsonValue();
const casino = async (player, deposit = 0) =>
  (await fetch(`${EDGEREEL_CASINO}/control?${new URLSearchParams({ player, deposit, currency: "USDT" })}`)).json();

await setBrand({ currencies: [{ currency: "USDT", exponent: 6, minStakeMinor: 10_000, maxStakeMinor: 100_000_000 }] });

async function launch(player, game) {
  const { token: casinoToken } = await casino(player, 50_000_001);
  return (await asNova("LaunchService/Launch", { player, casinoToken, currency: "USDT", game, mode: "real" })).url;
}

async function statementOf(player) {
  const { wallet } = (await asNova("OpenWallet", { player, currency: "USDT", homeRegion: nodes[0].region })).wallet;
  return asNova("GetStatement", { wallet });
}

/** Opens a URL in an aggregator's frame inside a casino's page, and returns the innermost frame. */
async function inTwoFrames(t, page, url) {
  const site = async (name, src) => {
    const html = `<link rel="icon" href="data:,"><iframe src="${src}" width="100%" height="700"></iframe>`;
    return (await serve(t, html)).replace("127.0.0.1", `${name}.localhost`);
  };
  await page.goto(await site("casino", await site("aggregator", url)));
  return page.mainFrame().childFrames()[0].childFrames()[0];
}

test("only * lets unknown sites frame a game or a link, and nothing lets them frame the console", async (t) => {
  const page = await tab(t, { expected: /frame-ancestors/ });
  const blocked = async (url) => {
    const frame = await inTwoFrames(t, page, url);
    return frame.evaluate('location.protocol === "chrome-error:"');
  };
  await page.goto(await launch("fay", "zinc-mine"));
  await started(page);
  await page.evaluate("spin(1)");
  const { round } = (await statementOf("fay")).lines.at(-1);
  for (const frameOrigins of [["none"], ["http://aggregator.localhost:*"], ["*"]]) {
    await setBrand({ frameOrigins });
    for (const url of [await launch("fay", "zinc-mine"), await launch("fay", "harbor-lines"), await linkTo(round)]) {
      assert.equal(await blocked(url), frameOrigins[0] !== "*", `${frameOrigins}: ${url}`);
    }
    assert.ok(await blocked(new URL("/console", nodes[0].streamURL).href));
  }
});

test("a bonus in USDT is found by the casino's id, and its link replays it and cannot play", async (t) => {
  await setBrand({ frameOrigins: ["*"] });
  const page = await tab(t);
  const game = await inTwoFrames(t, page, await launch("gus", "zinc-mine"));
  assert.equal((await started(game)).balance.amount, 50_000_001);
  const { round: bonus } = await game.evaluate('call("/wallet/play", { mode: "3_SCATTERS", amount: 200_100 })');
  await game.evaluate('call("/wallet/end-round")');
  await game.evaluate("spin(1)");
  const { wallet, lines } = await statementOf("gus");
  const { casinoRound } = lines.find(({ mode }) => mode && mode !== "base");
  const { transaction } = await asNova("LookUpTransaction", { wallet, transactionId: `${casinoRound}-win` });
  const paid = (Number(transaction.paidMinor) / 1e6).toFixed(6);
  assert.equal(paid, (0.2001 * bonus.payoutMultiplier).toFixed(6));

  const link = await linkTo(transaction.round);
  const replay = await inTwoFrames(t, page, link);
  const book = { payoutMultiplier: bonus.payoutMultiplier, costMultiplier: 10, state: bonus.state };
  assert.deepEqual(await started(replay), book);
  assert.deepEqual(await replay.evaluate("[query.mode, query.amount, query.currency]"), [
    "3_SCATTERS",
    "200100",
    "USDT",
  ]);
  const dollars = 'new Intl.NumberFormat("en", { style: "currency", currency: "USD" }).format(0.2001)'; // as in web-sdk
  assert.match(await replay.evaluate(dollars), /^USDT\s0.2001$/);
  await sees(replay, new RegExp(`Replay of round 1 · Cost .*2.001.* · Return .*${paid.replace(/0+$/, "")}`));
  await assert.rejects(replay.evaluate('call("/wallet/play", { mode: "BASE", amount: 100_000 })'), /not available/);
  await replay.evaluate("delete self.started; setTimeout(() => location.reload())");
  assert.deepEqual(await started(replay), book);
  await button(replay, "Details").click();
  await sees(replay, casinoRound);

  const withoutReplayMode = await phone(t);
  await withoutReplayMode.addInitScript('name = "withoutReplayMode"');
  await withoutReplayMode.goto(link);
  await sees(withoutReplayMode, casinoRound);
  await inspect(withoutReplayMode, "linked-book");
  assert.equal((await statementOf("gus")).lines.length, lines.length);
});

test("a link shows the screens of any other game, and says when it has ended", async (t) => {
  const page = await tab(t, { reducedMotion: "reduce" });
  await page.goto(await launch("hana", "harbor-lines"));
  await playRound(page);
  const first = await page.locator(".screen canvas").getAttribute("aria-label");
  await playRound(page);
  const rounds = (await statementOf("hana")).lines.flatMap(({ round }) => round || []);
  await page.goto(await linkTo(rounds[0]));
  await sees(page, rounds[0]);
  const shown = await page.getByRole("img", { name: /^Reel 1/ }).getAttribute("aria-label");
  assert.equal(shown.toLowerCase(), first.toLowerCase());
  assert.equal(await page.getByRole("button").count(), 0);
  await audit(page, "linked-round");

  const second = await linkTo(rounds[1], "id"); // it differs only in its fragment
  await page.goto(second);
  await page.getByRole("heading", { name: "Ronde 2" }).waitFor();
  await operate("TrustService/Revoke", { holder: "nova/desk" });
  await page.reload();
  await sees(page, "This link has expired or is not valid.");
});
