// What a player reads before and after play, and what passes between the game and the casino's page.
import assert from "node:assert/strict";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { button, buy, cells, operate, origin, sees, serve, spin, startAutoplay, startBrowser } from "./browser.js";
import { newCustomer } from "./customer.js";
import { inspect, phone } from "./phone.js";

const euros = (minor) => `€${(minor / 100).toFixed(2)}`;
const sum = (lines, field) => lines.reduce((total, line) => total + Number(line[field] ?? 0), 0);

async function pressByKeyboard(page, name) {
  await button(page, name).and(page.locator(":not([aria-disabled=true])")).waitFor();
  for (let tabs = 0; !(await button(page, name).evaluate((e) => e === document.activeElement)); tabs++) {
    assert.ok(tabs < 20, `Tab does not reach ${name}`);
    await page.keyboard.press("Tab");
  }
  await page.keyboard.press("Enter");
}

test("a bonus is bought and chosen by keyboard, in Indonesian", async (t) => {
  const [page, { launch, statement }] = [await phone(t), await newCustomer()];
  await page.goto(await launch("ember-vault", { language: "id-ID", lobbyUrl: origin }));
  await pressByKeyboard(page, "Aturan");
  await page.getByText("Pilihan Anda").evaluate((heading) => heading.scrollIntoView());
  await inspect(page, "id-rules");
  for (const name of ["Tutup", "Otomatis"]) await pressByKeyboard(page, name);
  await inspect(page, "id-autoplay");
  for (const name of ["Batal", /^Beli brankas/]) await pressByKeyboard(page, name);
  await page.locator(".confirm[aria-disabled=false]").waitFor();
  for (const key of ["Enter", "Space"]) await page.keyboard.press(key);
  await inspect(page, "id-buy");
  assert.equal(sum(await statement(), "costMinor"), 0);
  await spin(page, () => pressByKeyboard(page, "Bayar €2,50"));
  await inspect(page, "id-choice");
  await pressByKeyboard(page, /^Berani/);
  await sees(page, "Sisa 2 putaran ulang");
  await spin(page, () => page.keyboard.press("Space"));
  assert.equal(await page.locator("html").getAttribute("lang"), "id");
  assert.equal(sum(await statement(), "costMinor"), 250);
});

test("free rounds show their terms and their total, and stay in the history after a reload", async (t) => {
  const [page, { launch, statement, grant }] = [await phone(t), await newCustomer()];
  await grant("g", "lantern-ways", 3, { maxWinMinor: 50_000 });
  await page.goto(await launch("lantern-ways", { lobbyUrl: origin }));
  assert.match(await page.getByRole("dialog").innerText(), /have 3 free.*€0.10.*at most €500.00.*expire on \w+ \d/s);
  await inspect(page, "free-terms");
  await button(page, "Continue").click();
  for (const left of [3, 2, 1]) {
    await sees(page, RegExp(`${left} free rounds? left`));
    await spin(page);
    if (left > 1) await page.reload();
  }
  const plays = (await statement()).filter(({ kind }) => kind === "play").reverse();
  await sees(page, `They won ${euros(sum(plays, "paidMinor"))} in total.`);
  await button(page, "Continue").click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
  await page.reload();
  await button(page, "History").click();
  assert.deepEqual(
    (await cells(page, "Your rounds")).map((row) => row.slice(1, 3)),
    plays.map(({ paidMinor = 0 }) => ["free", euros(paidMinor)]),
  );
  await inspect(page, "history");
  const [download] = await Promise.all([page.waitForEvent("download"), button(page, "Proof of round 3").click()]);
  const proof = JSON.parse(await text(await download.createReadStream()));
  assert.equal(download.suggestedFilename(), `round-${plays[0].round}.proof.json`);
  assert.deepEqual([proof.kind, proof.round, proof.records.length], ["edgereel.round-proof", plays[0].round, 4]);
  await sees(page, "Your browser is saving the proof.");
  await inspect(page, "proof");
});

test("a studio's texts stay text", async (t) => {
  const [page, { launch }] = [await phone(t), await newCustomer()];
  const markup = "<i>x</i>";
  const rules = {
    language: "en",
    sections: [{ title: markup, paragraphs: [markup] }],
    modes: { buy: { label: markup } },
  };
  await page.route("**/GetRules", (route) => route.fulfill({ json: { rulesJson: JSON.stringify(rules) } }));
  await page.goto(await launch("comet-spins"));
  await button(page, "Rules").click();
  await sees(page, markup);
  assert.equal(await page.locator("i").count(), 0);
});

/** Opens a casino's page that frames a launch and records its messages. */
async function framed(t, launch) {
  const page = await phone(t);
  const lobbyUrl = await serve(
    t,
    `<iframe width="370" height="700"></iframe><script>heard = []; onmessage = (e) => heard.push(e.data)</script>`,
  );
  await page.goto(lobbyUrl);
  const url = await launch({ lobbyUrl, cashierUrl: `${lobbyUrl}cashier` });
  await page.locator("iframe").evaluate((frame, src) => frame.setAttribute("src", src), url);
  const game = page.frames()[1];
  await button(game, "Spin").waitFor();
  const send = (message) => page.evaluate(([message, to]) => frames[0].postMessage(message, to), [message, url]);
  const hears = (type) => page.waitForFunction((type) => self.heard.some((message) => message.type === type), type);
  return { page, game, url, lobbyUrl, send, hears };
}

test("the lobby follows and pauses its game, and no error is a dead end", async (t) => {
  const { launch, player, statement } = await newCustomer();
  const { page, game, url, lobbyUrl, send, hears } = await framed(t, (urls) => launch("quarry-falls", urls));
  await spin(game);
  await send({ type: "edgereel.pause" });
  await hears("edgereel.paused");
  const { round, paidMinor = "0", balanceMinor } = (await statement()).find(({ kind }) => kind === "play");
  const heard = await page.evaluate("heard");
  assert.deepEqual(
    heard.filter(({ type }) => type !== "edgereel.balance"),
    [
      { type: "edgereel.ready", game: "quarry-falls", demo: false },
      { type: "edgereel.round", state: "started", round, costMinor: "10" },
      { type: "edgereel.round", state: "ended", round, winMinor: paidMinor },
      { type: "edgereel.paused", paused: true },
    ],
  );
  assert.equal(heard.findLast(({ type }) => type === "edgereel.balance").balanceMinor, balanceMinor);
  await sees(game, "The game is paused");
  await game.locator(".spin").dispatchEvent("click");
  await send({ type: "edgereel.handle", cashier: true });
  await send({ type: "edgereel.resume" });

  await game.getByLabel("Stake").selectOption("500000");
  await spin(game);
  const deposit = game.getByRole("link", { name: "Deposit" });
  assert.equal(await deposit.getAttribute("href"), `${lobbyUrl}cashier`);
  await deposit.click();
  await hears("edgereel.cashier");
  assert.equal(sum(await statement(), "costMinor"), 10);

  const other = await phone(t);
  await other.goto(url);
  await sees(other, "This link has already been used");
  await other.getByRole("link", { name: "Back to the lobby" }).click();
  await other.waitForURL(lobbyUrl);

  await operate("ProtectionService/SignOut", { player, key: "k", reason: "a test" });
  await game.locator(".spin").dispatchEvent("click");
  await hears("edgereel.stopped");
  await send({ type: "edgereel.handle", exit: true });
  await game.getByRole("link", { name: "Back to the lobby" }).click();
  await hears("edgereel.exit");
});

test("Autoplay stops when the player follows a link that the lobby handles", async (t) => {
  const { launch } = await newCustomer();
  const { game, send, hears } = await framed(t, (urls) => launch("harbor-lines", urls));
  await send({ type: "edgereel.handle", exit: true });
  await startAutoplay(game);
  await button(game, /^Stop/).waitFor();
  await game.getByRole("link", { name: "Lobby" }).click();
  await hears("edgereel.exit");
  assert.equal(await game.locator(".auto").innerText(), "Autoplay");
});

test("Autoplay does not resume when Back restores the page", async (t) => {
  // Playwright turns the back/forward cache off, and Chromium keeps no page with WebTransport in it.
  const browser = await startBrowser({ ignoreDefaultArgs: ["--disable-back-forward-cache"] });
  t.after(() => browser.close());
  const [page, { launch }] = [await browser.newPage(), await newCustomer()];
  page.setDefaultTimeout(60_000);
  const elsewhere = await serve(t, "<script>onload = () => setTimeout(() => history.back())</script>");
  await page.addInitScript(() => {
    delete self.WebTransport;
    addEventListener("pageshow", ({ persisted }) => {
      if (!persisted) return;
      const auto = document.querySelector(".auto");
      const report = () => console.log(`restored with ${auto.textContent}`);
      if (auto.textContent === "Autoplay") report();
      else new MutationObserver(report).observe(auto, { characterData: true, childList: true, subtree: true });
    });
  });
  await page.goto(await launch("harbor-lines"));
  await startAutoplay(page);
  await button(page, /^Stop/).waitFor();
  const restored = page.waitForEvent("console", (line) => line.text().startsWith("restored"));
  await page.evaluate((url) => location.assign(url), elsewhere);
  assert.equal((await restored).text(), "restored with Autoplay");
});

test("a page of another origin than the lobby's hears nothing and cannot pause", async (t) => {
  const { launch } = await newCustomer();
  const { page, game, send } = await framed(t, () => launch("harbor-lines", { lobbyUrl: origin }));
  await send({ type: "edgereel.pause" });
  await spin(game);
  assert.deepEqual(await page.evaluate("heard"), []);
});

test("an open page shows the result of a bonus that the sweep finished", async (t) => {
  const [page, { launch, statement }] = [await phone(t), await newCustomer()];
  await page.goto(await launch("comet-spins", { lobbyUrl: origin }));
  await buy(page);
  const setTerm = (abandonedAfterMs) =>
    operate("BrandService/SetBrand", { operator: "demo", reason: "a test", abandonedAfterMs });
  await setTerm(1000);
  t.after(() => setTerm(0));
  await page.getByText("finished for you").waitFor({ timeout: 180_000 });
  await sees(page, `It paid ${euros(sum(await statement(), "paidMinor"))}`);
  await inspect(page, "swept");
  await button(page, "Continue").click();
  await spin(page);
  assert.equal(sum(await statement(), "costMinor"), 750 + 10);
});
