// What players meet on the reference page: launches, reloads, rules, rejections and the loss of the page's node.
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  audit,
  button,
  buy,
  dev,
  fitsDevices,
  link,
  nodes,
  operate,
  origin,
  reloadFrame,
  sees,
  serve,
  spin,
  startAutoplay,
  tab,
  verifyNewest,
} from "./browser.js";

const essentials = ["canvas", ".outcome", ".balance", ".spin"];

async function newPlayer(amountMinor) {
  const player = crypto.randomUUID();
  const { wallet } = (await operate("OpenWallet", { player, currency: "EUR", homeRegion: "eu-west" })).wallet;
  const deposit = (amountMinor) =>
    operate("Deposit", { wallet, transactionId: crypto.randomUUID(), amountMinor, currency: "EUR" });
  await deposit(amountMinor);
  const launch = async (game, more) =>
    (await operate("LaunchService/Launch", { player, currency: "EUR", game, mode: "real", lobbyUrl: origin, ...more }))
      .url;
  const token = async (ttlSeconds = 600) => (await operate("IssuePlayerToken", { player, wallet, ttlSeconds })).token;
  return { wallet, deposit, launch, token };
}

async function open(t, url) {
  const page = await tab(t, { reducedMotion: "reduce" });
  await page.goto(url);
  await page.locator(".spin, dialog").first().waitFor();
  return page;
}

test("a reload shows the open round, in a frame that is denied storage", async (t) => {
  const { launch } = await newPlayer(10_000);
  const [url, page] = [await launch("ember-vault"), await tab(t, { reducedMotion: "reduce" })];
  await page.addInitScript(`Object.defineProperty(self, "sessionStorage", { get() { throw new Error("denied"); } })`);
  await page.goto(
    await serve(t, `<iframe src="${url}" style="position:fixed;inset:0;width:100%;height:100%;border:0"></iframe>`),
  );
  const game = page.frames()[1];
  await buy(game);
  await fitsDevices(page, "launched-choice", game, essentials);
  await spin(game);
  const [name, outcome] = [
    await game.locator("canvas").getAttribute("aria-label"),
    await game.locator(".outcome").innerText(),
  ];
  assert.equal(name.match(/ember €0\.10/g).length, 3);
  await reloadFrame(game);
  await game.getByRole("img", { name, exact: true }).waitFor();
  assert.equal(await game.locator(".outcome").innerText(), outcome);

  await sees(await open(t, url), "This link has already been used");
  // The next launch URL differs only in its fragment.
  await page.locator("iframe").evaluate((frame, src) => frame.setAttribute("src", src), await launch("harbor-lines"));
  await sees(game, "Harbor Lines");
});

test("a rejection shows money in the player's language, until a deposit arrives", async (t) => {
  const { launch, deposit } = await newPlayer(5);
  const page = await open(t, await launch("harbor-lines", { language: "de" }));
  await spin(page);
  assert.match(await page.getByRole("alert").innerText(), /too low.* costs 0,10\s€, and you have 0,05\s€\.$/);
  await fitsDevices(page, "launched-rejected", page, [...essentials, ".trouble"]);
  await deposit(100);
  await sees(page, /1,05\s€/);
  assert.equal(await page.locator(".trouble").innerText(), "");
});

test("free rounds appear, can be verified, and do not run on into paid ones", async (t) => {
  const { launch, wallet } = await newPlayer(1000);
  const page = await open(t, await launch("harbor-lines"));
  const grant = { wallet, grantId: "g", games: ["harbor-lines"], rounds: 2, stakeMinor: 100, maxWinMinor: 1 };
  await operate("PromotionService/GrantFreeRounds", { ...grant, currency: "EUR", expiresAtMs: Date.now() + 3_600_000 });
  await sees(page, "2 free rounds left");
  await audit(page, "launched-free");
  await button(page, "Continue").click();
  await startAutoplay(page);
  await button(page, "Continue").click();
  await button(page, "Autoplay").waitFor();
  await button(page, "History").click();
  assert.match(await verifyNewest(page), /^Verified/);
  await fitsDevices(page, "launched-info", page, ["dialog"]);
  assert.match((await operate("GetWallet", { wallet })).wallet.balanceMinor, /^100[01]$/);
});

test("the page follows Great Britain's rules", async (t) => {
  const set = (settings) => operate("BrandService/SetBrand", { reason: "a test", ...settings });
  await set({ profileName: "GB", realityCheckIntervalMs: 600_000 });
  t.after(() => set({ profileName: "none", realityCheckIntervalMs: 0 }));
  const [player, currency] = [crypto.randomUUID(), "GBP"];
  const { wallet } = (await operate("OpenWallet", { player, currency, homeRegion: "eu-west" })).wallet;
  await operate("Deposit", { wallet, transactionId: "in", amountMinor: 1000, currency });
  const page = await tab(t, { reducedMotion: "reduce" });
  await page.addInitScript("delete self.WebTransport");
  await page.clock.install();
  const rejections = [];
  page.on("response", (r) => r.url().endsWith("/Play") && !r.ok() && rejections.push(r.text().catch(String)));
  await page.goto(
    (await operate("LaunchService/Launch", { player, currency, game: "harbor-lines", mode: "real", lobbyUrl: origin }))
      .url,
  );
  await spin(page);
  await spin(page);
  assert.doesNotMatch(String(await Promise.all(rejections)), /too_fast/);
  assert.equal(await button(page, "Autoplay").count(), 0);
  assert.equal(await page.getByLabel("Stake").locator("option").last().innerText(), "£2.00");
  const netMinor = (await operate("GetWallet", { wallet })).wallet.balanceMinor - 1000;
  const net = `£${(Math.abs(netMinor) / 100).toFixed(2)}`;
  await sees(page, `Net position ${netMinor < 0 ? "-" : ""}${net}`);
  await fitsDevices(page, "launched-gb", page, [...essentials, ".facts"]);

  await Promise.all([
    page.waitForResponse((r) => r.url().endsWith("/Renew") && r.ok()),
    page.clock.fastForward("16:00"),
  ]);
  await sees(
    page,
    new RegExp(`playing for 1\\d minutes. In that time you have ${netMinor > 0 ? "won" : "lost"} ${net}`),
  );
  for (const key of ["Space", "Escape", "Escape"]) await page.keyboard.press(key);
  await fitsDevices(page, "launched-reality-check", page, ["dialog"]);
  await button(page.getByRole("dialog"), "History").click();
  await button(page, "Verify round 2").waitFor();
  await button(page, "Close").click();
  await button(page, "Keep playing").click();
  await spin(page);
  assert.equal((await operate("GetWallet", { wallet })).wallet.sessions[0].rounds, "3");
});

test("if the token expires while a spin waits, the reels stop and the page says where to go", async (t) => {
  const { launch, token } = await newPlayer(1000);
  const expiring = await token(1);
  const page = await tab(t);
  await page.addInitScript("delete self.WebTransport"); // setOffline does not affect it
  await page.goto(await launch("harbor-lines"));
  await spin(page);
  await page.context().setOffline(true);
  await page.locator(".spin").click();
  await sees(page, "Reconnecting.");
  await page.route("**/edgereel.v1.*/*", (route) =>
    route.continue({ headers: { ...route.request().headers(), authorization: `Bearer ${expiring}` } }),
  );
  await page.context().setOffline(false);
  await sees(page, "Your session has ended. If your last bet was placed");
  await page.locator(".spin[aria-disabled=false]").waitFor();
  assert.equal(await page.getByRole("link", { name: "Back to the lobby" }).getAttribute("href"), origin);
  await audit(page, "launched-ended");
});

test("the page with a lobby fits a phone, and scrolls to a verdict", async (t) => {
  const page = await tab(t);
  await page.goto(link);
  await page.getByRole("link", { name: "Harbor Lines" }).click();
  await button(page, "Spin").waitFor();
  await fitsDevices(page, "room", page, essentials);
  await spin(page);
  await page.setViewportSize({ width: 1280, height: 500 });
  await verifyNewest(page);
  const { y, height } = await page.locator(".verdict .state").boundingBox();
  assert.ok(y + height <= 500);
});

test("a node's own page verifies a round after that node has died", async (t) => {
  const { wallet, token } = await newPlayer(1000);
  const page = await tab(t);
  const address = `${new URL(nodes[0].streamURL).origin}/#wallet=${wallet}&token=${await token()}`;
  await Promise.all([page.waitForEvent("worker"), page.goto(address)]);
  await page.getByText("Harbor Lines").click();
  await sees(page, "Press Spin");
  await dev(`kill/${nodes[0].name}`);
  t.after(() => dev(`start/${nodes[0].name}`));
  await spin(page);
  assert.match(await verifyNewest(page), /^Verified/);
});
