// The console's Support page, used with personal tokens that have one role.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { audit, button, buy, cells, consoleAs, fact, go, operate, rows, search, sees, spin, tab } from "./browser.js";
import { newCustomer } from "./customer.js";

const screens = (page) => page.locator("canvas").evaluateAll((all) => all.map((canvas) => canvas.ariaLabel));
const nothing = "Nothing that this token may see";

test("one box finds players, wallets and transactions, whatever their ids contain", async (t) => {
  const suffix = crypto.randomUUID().slice(0, 4);
  const [name, payment] = [`<b>Ü/7?&token=5% #${suffix}`, `=Pay/1 + "ü" ${suffix}`];
  const { wallet, deposit, openSession } = await newCustomer(name);
  await newCustomer(name, "JPY");
  await (await openSession("harbor-lines"))();
  await deposit(name, 1);
  await deposit(payment, 2500);
  const reason = "The card was charged <twice>";
  await operate("Reverse", { wallet, transactionId: `undo-${suffix}`, originalTransactionId: payment, reason });
  const block = { person: "compliance", reason: "Requested by email", selfExclusion: true };
  await operate("BlockPlayer", { ...block, player: name, key: `a-${suffix}` });
  await operate("BlockPlayer", { ...block, player: `excluded-${suffix}`, key: `b-${suffix}` });

  const page = await consoleAs(t, "OPERATOR");
  await search(page, payment);
  assert.deepEqual(
    (await cells(page, "Transaction")).map((row) => [row[1], row[2], row[8]]),
    [
      ["deposit", "25.00", ""],
      ["reverse", "−25.00", reason],
    ],
  );
  await search(page, ` ${wallet.toUpperCase()} `);
  await rows(page, "Transaction").first().waitFor({ state: "detached" });
  await rows(page, "Ledger entries").getByText(reason).waitFor();
  assert.equal(await fact(page, "Blocked"), "play, deposits");
  await sees(page, `Player ${name}`);

  await search(page, name);
  await rows(page, "Search results").nth(1).waitFor();
  assert.deepEqual(
    (await cells(page, "Search results")).map((row) => row.slice(0, 2)),
    [
      ["Player", name],
      ["Transaction", name],
    ],
  );
  await audit(page, "support-results");
  await rows(page, "Search results").first().getByRole("link").click();
  await sees(page, "Wallet with 100,000 JPY");
  await go(page, /^Wallet with .* EUR/);
  await page.reload();
  await sees(page, `Player ${name}`);
  assert.match(String(await cells(page, "Blocks")), /^self-exclusion,play, deposits,.*,never,Requested by email/);
  assert.match(String(await cells(page, "Rounds")), /^round 1,.*,harbor-lines,base,0.10,0.10,/);
  await audit(page, "support-wallet");

  await page.goto(page.url().replace(/player=.*/, "player=demo-eu"));
  await sees(page, "does not belong to the player");
  await search(page, `excluded-${suffix}`);
  await sees(page, "No wallet");
  assert.equal((await cells(page, "Blocks")).length, 1);
  for (const id of ["nobody", "0".repeat(32), "x".repeat(300), "%", " "]) {
    await go(page, "Support");
    await sees(page, "Search for an id");
    await search(page, id);
    await sees(page, nothing);
  }
  assert.deepEqual((await operate("ProtectionService/ListBlocks", { player: "nobody" })).wallets, []);

  const other = await consoleAs(t, "ZENITH");
  for (const id of [name, payment, wallet, `${wallet}-1`]) {
    await go(other, "Support");
    await sees(other, "Search for an id");
    await search(other, id);
    await sees(other, nothing);
  }
});

test("a round has the screens that the player saw, and a link that survives signing in", async (t) => {
  const { player, wallet } = await newCustomer();
  const game = await tab(t, { reducedMotion: "reduce" });
  await game.goto(
    (await operate("LaunchService/Launch", { player, currency: "EUR", game: "ember-vault", mode: "real" })).url,
  );
  const seen = [];
  do {
    await (seen.length === 0 ? buy : spin)(game);
    seen.push((await screens(game))[0].replace(/€(\d+\.\d+)/g, "$1 EUR"));
  } while (await game.getByLabel("Stake").isDisabled());
  assert.ok(seen.length > 2);

  const page = await consoleAs(t, "OPERATOR");
  await search(page, `${wallet}-1`);
  await sees(page, "Time of the end");
  assert.deepEqual(await screens(page), seen.slice(0, 24));
  assert.deepEqual(await Promise.all(["Mode", "Stake", "Cost"].map((name) => fact(page, name))), [
    "Buy the vault",
    "0.10 EUR",
    "2.50 EUR",
  ]);
  await rows(page, "Steps")
    .nth(seen.length - 1)
    .waitFor();
  await audit(page, "support-round");
  await button(page, "Copy link").click();
  await sees(page, "Copied");
  const link = new URL(await page.evaluate("navigator.clipboard.readText()"));
  assert.equal(link.search + link.hash, `#support/round?id=${wallet}-1`);

  const colleague = await consoleAs(t, "AUDITOR", link.hash);
  await button(colleague, "Replay").click();
  await sees(colleague, "with the same result");
  assert.deepEqual(await screens(colleague), seen.slice(0, 24));
  await sees(await consoleAs(t, "ZENITH", link.hash), "the wallet belongs to another operator");
});

test("a round shows each tumble, and says if it was free or ended without the player", async (t) => {
  const { player, wallet, openSession, grant } = await newCustomer();
  const page = await consoleAs(t, "OPERATOR");
  await grant("welcome", "harbor-lines", 1);
  await search(page, (await (await openSession("harbor-lines"))({ grantId: "welcome" })).round);
  assert.equal(await fact(page, "Cost"), "free");
  await rows(page, "Steps").getByText("free, grant welcome").waitFor();

  const play = await openSession("quarry-falls");
  let played;
  do played = await play();
  while (played.winMinor === "0");
  const count = 1 + JSON.parse(atob(played.presentation)).falls.length;
  await search(page, played.round);
  await sees(page, `Step 1.${count}`);
  assert.equal(new Set(await screens(page)).size, count);
  const paid = (await page.locator(".wins b").allInnerTexts()).map((text) =>
    text.replace(/\D/g, "").replace(/^0+/, ""),
  );
  assert.deepEqual(
    paid,
    JSON.parse(atob(played.presentation)).wins.map(({ win }) => win),
  );

  const { round, session } = await (await openSession("comet-spins"))({ mode: "buy" });
  await search(page, round);
  await sees(page, "free spins left");
  assert.equal(await fact(page, "Return"), "open");
  const reason = "Account closed";
  await operate("BlockPlayer", { player, key: player, person: "support", reason });
  const order = { wallet, session, round, approver: "support", resolution: "RESOLUTION_PLAY_ON", reason };
  let resolved = false;
  while (!resolved) ({ resolved } = await operate("ResolveRound", order));
  await sees(page, "This round was finished without the player.");
  await page.locator("figcaption").getByText("played without the player").first().waitFor();
  assert.match(String(await cells(page, "Blocks")), /^block,.*Account closed/);
  await rows(page, "Steps").getByText("Account closed").first().waitFor();
  await audit(page, "support-resolved");
});

test("a wallet's rounds are filtered and paged by links, and its statement is exported", async (t) => {
  const { wallet, openSession, deposit, statement } = await newCustomer();
  await (await openSession("lantern-ways"))();
  const play = await openSession("harbor-lines");
  for (let n = 0; n < 510; n++) await play();
  await deposit("=1+1", 1);
  const numbers = async () => (await cells(page, "Rounds")).map(([link]) => Number(link.slice(6)));
  const listing = (number) => rows(page, "Rounds").getByRole("link", { name: `round ${number}`, exact: true });

  const page = await consoleAs(t, "OPERATOR", `#support/wallet?id=${wallet}`);
  await listing(511).waitFor();
  await go(page, "Older rounds");
  await listing(461).click();
  await sees(page, "Step 1");
  await page.goBack();
  await listing(461).waitFor();

  await page.getByLabel("Game id").fill("Lantern Ways ");
  await button(page, "Filter").click();
  await listing(1).waitFor();
  assert.deepEqual(await numbers(), [1]);
  await page.getByLabel("Round number or transaction id").fill("1");
  await button(page, "Look up").click();
  assert.equal(await fact(page, "Round"), `${wallet}-1`);
  await page.goBack();
  await page.getByLabel("Round number or transaction id").fill("1");
  await button(page, "Look up as a transaction").click();
  await page.waitForURL(/transaction=1\b/);
  await page.goBack();

  const saved = async () => {
    const [file] = await Promise.all([page.waitForEvent("download"), button(page, "Download the statement").click()]);
    return (await readFile(await file.path(), "utf8")).trimEnd().split("\r\n").slice(1);
  };
  const lines = await saved();
  const { balanceMinor, walletSeq } = (await operate("GetWallet", { wallet })).wallet;
  assert.equal(lines.length, Number(walletSeq));
  assert.match(lines.at(-1), new RegExp(`"deposit",0.01,${(balanceMinor / 100).toFixed(2)},.*"'=1\\+1"`));
  await audit(page, "support-filter");

  const minuteBefore = new Date((await statement())[0].timeMs - 60_000).toISOString().slice(0, 16);
  await page.getByLabel("To (UTC)").fill(minuteBefore);
  await button(page, "Filter").click();
  await listing(1).waitFor({ state: "detached" });
  await page.getByText("None.").nth(1).waitFor();
  assert.deepEqual(await saved(), []);
});
