// One player's visit to examples/casino. cmd/edgereel/e2e/casino_test.go starts the lobby and releases the front end.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { button, dev, fitsDevices, nodes, operate, reloadFrame, sees, spin, tab, verifyNewest } from "./browser.js";

const lobby = process.env.EDGEREEL_LOBBY;
const minorOf = async (locator) => Number((await locator.innerText()).replace(/\D/g, ""));
const sum = (lines, field) => lines.reduce((total, line) => total + Number(line[field] ?? 0), 0);

test("a player's visit to the example casino", async (t) => {
  const page = await tab(t, { reducedMotion: "reduce" });
  const [home] = nodes; // the wallet's region, and the load balancer's first choice
  const opened = await operate("OpenWallet", { player: "casino-guest", currency: "EUR", homeRegion: home.region });
  const { wallet } = opened.wallet;
  const ledger = async () => (await operate("GetWallet", { wallet })).wallet;
  const statement = async () => (await operate("GetStatement", { wallet, limit: 500 })).lines;

  let game;
  let clicks = 0;
  const ready = () => game.locator("#spin:enabled, .spin, dialog[open]").first().waitFor();
  const findGame = async () => {
    game = await (await page.waitForSelector("iframe")).contentFrame();
    await ready();
  };
  const enter = (name) => page.getByRole("link", { name }).click().then(findGame);
  const leave = async () => {
    await game.getByRole("link", { name: "‹ Lobby" }).click();
    await page.waitForURL(lobby);
  };
  const press = async (name) => {
    await button(game, name).click();
    clicks++;
    await ready();
  };
  const balanceIsLedgers = async (on) =>
    assert.equal(await minorOf(on.locator("#balance")), Number((await ledger()).balanceMinor));
  const finishRound = async () => {
    while ((await ledger()).sessions.some(({ openRound }) => openRound)) await press("Bonus spin");
    await balanceIsLedgers(game);
  };
  const screen = () =>
    Promise.all([game.locator("#reels").getAttribute("aria-label"), game.locator("#outcome").innerText()]);

  t.diagnostic("a loss limit refuses a round");
  await page.goto(lobby);
  await button(page, "Deposit €100").click();
  await page.getByLabel("Daily loss limit").selectOption("2000"); // more than the rest of the visit costs
  await button(page, "Set limit").click();
  await sees(page, "Your limit is €20.00");
  await enter("Play Comet Spins");
  // The browser denies storage to another site's frame, so each launch starts at the lowest stake.
  assert.equal(await game.getByLabel("Stake").inputValue(), "20");
  await game.getByLabel("Stake").selectOption("40");
  await button(game, "Buy bonus €30.00").click();
  await button(game, "Pay €30.00").click();
  await sees(game, "This bet could take you over your loss limit.");
  await fitsDevices(page, "casino-loss-limit", game, ["dialog"]);
  await button(game, "Continue").click();
  await leave();

  t.diagnostic("the lobby grants free rounds once");
  for (const name of ["Claim", "Claim"]) await button(page, name).click();
  await sees(page, "You have 3 left");
  await fitsDevices(page, "casino-lobby", page, ["#balance"]);

  t.diagnostic("free rounds, in the studio's front end");
  await enter("Play Comet Spins");
  assert.match(game.url(), /^https:\/\/[^/]+\/games\/demo\/\w+\/$/);
  await fitsDevices(page, "casino-free-rounds", game, ["#reels", "#balance", "#spin", "#badge"]);
  const framesOwnFile = await game.evaluate(async () => {
    const frame = Object.assign(document.createElement("iframe"), { src: "style.css" });
    await new Promise((onload) => document.body.append(Object.assign(frame, { onload })));
    const loaded = frame.contentDocument !== null;
    frame.remove();
    return loaded;
  });
  assert.ok(framesOwnFile, "a front end cannot show its own pages in a frame");
  await button(game, "Rules").click();
  await sees(game, "The new comet is wild");
  await button(game, "Continue").click();
  await button(game, "Free round").click();
  await sees(game, "They can win at most €500.00");
  await button(game, "Continue").click();
  for (const left of [3, 2, 1]) {
    await sees(game, `${left} free`);
    await press("Free round");
    await finishRound();
  }
  await sees(game, "Your free rounds are over");
  await button(game, "Continue").click();
  assert.deepEqual([sum(await statement(), "costMinor"), sum(await statement(), "freeStakeMinor")], [0, 60]);

  t.diagnostic("real rounds, at the brand's bet levels");
  await press("Spin");
  await finishRound();
  assert.deepEqual(await game.locator("option").allInnerTexts(), ["€0.20", "€0.40", "€1.00", "€2.00", "€5.00"]);
  await game.getByLabel("Stake").selectOption("100");
  assert.ok(await game.locator("#buy").isHidden(), "a feature buy of €75 exceeds the maximum round cost");
  await game.getByLabel("Stake").selectOption("20");
  await fitsDevices(page, "casino-game", game, ["#reels", "#balance", "#spin", "#buy"]);

  t.diagnostic("a bonus survives reloads and the loss of the region that served the page");
  await button(page, "Pause").click();
  await sees(game, "Paused");
  await button(page, "Resume").click();
  await balanceIsLedgers(page);
  await button(game, "Buy bonus €15.00").click();
  await press("Pay €15.00");
  const bonus = await screen();
  assert.match(bonus[1], /Bonus spins left: \d+/);
  await reloadFrame(game).then(ready);
  assert.deepEqual(await screen(), bonus);
  await fitsDevices(page, "casino-bonus-reloaded", game, ["#reels", "#outcome", "#spin"]);
  await Promise.all([dev(`kill/${home.name}`), press("Bonus spin")]);
  t.after(() => dev(`start/${home.name}`));
  const afterKill = await screen();
  assert.notDeepEqual(afterKill, bonus);
  await reloadFrame(game).then(ready);
  assert.deepEqual(await screen(), afterKill);
  await page.reload().then(findGame);
  assert.deepEqual(await screen(), afterKill);
  await finishRound();

  t.diagnostic("after a rollback, the frame loads the older release's page without a new launch");
  await leave();
  await enter("Play Comet Spins");
  const rollback = ["studio", "rollback", "comet-spins@1.1.0", "--wait", "--person", "ben", "--reason", "a test"];
  execFileSync(process.env.EDGEREEL_BINARY, rollback);
  await press("Spin");
  assert.match(game.url(), /\/play\/demo\/$/);
  for (; await game.getByLabel("Stake").isDisabled(); clicks++) await spin(game);
  await leave();

  t.diagnostic("a game without a front end uses the reference page, and its demo moves no money");
  await enter("Demo of Harbor Lines");
  await sees(game, "Demo: play money");
  await spin(game);
  await fitsDevices(page, "casino-demo", game, ["canvas", ".balance", ".spin", ".badge"]);
  await button(game, "History").click();
  assert.match(await verifyNewest(game), /^Verified/);
  await button(game, "Close").click();
  await leave();

  const lines = await statement();
  assert.equal(lines.filter(({ kind }) => kind === "play").length, clicks);
  assert.equal(sum(lines, "costMinor"), 20 + 1500 + 20);
  assert.equal(await minorOf(page.locator("#balance")), 10_000 - 1540 + sum(lines, "paidMinor"));
  await balanceIsLedgers(page);
});
