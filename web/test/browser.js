// What the tests of the pages share. cmd/edgereel/e2e/pages_test.go starts the cluster and sets the variables.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { after } from "node:test";
import axe from "axe-core";
import { chromium } from "playwright-core";

const { EDGEREEL_CHROMIUM, EDGEREEL_TRUSTED_KEYS = "", EDGEREEL_SCREENSHOTS } = process.env;
export const link = process.env.EDGEREEL_LINK;
export const { origin, hash } = new URL(link);
export const { nodes } = await (await fetch(`${origin}/nodes.json`)).json();
export const dev = async (path) =>
  (
    await fetch(`${origin}/dev/${path}`, { method: "POST", headers: { Authorization: `Bearer ${hash.slice(5)}` } })
  ).json();
export const demo = await dev("demo");

export const startBrowser = (options) =>
  chromium.launch({
    executablePath: EDGEREEL_CHROMIUM,
    args: [
      "--disable-gpu",
      "--no-proxy-server",
      "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE *.localhost",
      `--ignore-certificate-errors-spki-list=${EDGEREEL_TRUSTED_KEYS}`,
    ],
    ...options,
  });
const browser = await startBrowser();
after(() => browser.close());

/** Makes an operator's call at whichever node takes it. */
export async function operate(procedure, request, token = demo.token) {
  const path = procedure.includes("/") ? procedure : `OperatorService/${procedure}`;
  for (let tries = 0; ; tries++) {
    const response = await fetch(`${nodes[tries % nodes.length].url}/edgereel.v1.${path}`, {
      method: "POST",
      headers: { "Content-Type": "application/json", Authorization: `Bearer ${token}` },
      body: JSON.stringify(request),
    });
    if (response.ok) return response.json();
    assert.ok(response.status >= 500 && tries < 30, await response.text());
  }
}

/** A new tab. The test fails if it logs an error, but for `expected` ones and the browser's own about failed requests. */
export async function tab(t, { bonusPlaysOn = false, expected, ...options } = {}) {
  const context = await browser.newContext({
    viewport: { width: 1280, height: 800 },
    timezoneId: "Asia/Kolkata",
    ...options,
  });
  context.setDefaultTimeout(60_000);
  // Most tests count their steps, so they are players who have chosen to tap through a bonus.
  if (!bonusPlaysOn)
    await context.addInitScript(`try { localStorage.setItem("edgereel.bonusPlaysOn", "false") } catch {}`);
  const page = await context.newPage();
  const errors = [];
  page.on("pageerror", (error) => errors.push(error.stack));
  page.on("request", (request) => {
    const { hostname } = new URL(request.url().replace(/^blob:/, ""));
    if (hostname !== "127.0.0.1" && !hostname.endsWith(".localhost")) errors.push(request.url());
  });
  page.on("console", (line) => {
    const network =
      line.location().url.includes("/edgereel.v1.") || line.text().startsWith("Failed to establish a connection");
    if (line.type() === "error" && !network && !expected?.test(line.text())) errors.push(line.text());
  });
  t.after(async () => {
    await context.close();
    assert.deepEqual(errors, []);
  });
  return page;
}

export async function violations(page) {
  if (!(await page.evaluate("'axe' in self"))) await page.evaluate(axe.source);
  return page.evaluate(async () =>
    (await self.axe.run({ resultTypes: ["violations"] })).violations.map((v) => `${v.id}: ${v.nodes[0].html}`),
  );
}

/** Holds a page to axe-core and to its width: light and dark, wide and narrow. */
export async function audit(page, name) {
  for (const width of [390, 1280]) {
    for (const colorScheme of ["dark", "light"]) {
      await page.setViewportSize({ width, height: 800 });
      await page.emulateMedia({ colorScheme });
      const view = `${name}-${width}-${colorScheme}`;
      const found = await violations(page);
      if (EDGEREEL_SCREENSHOTS)
        await page.screenshot({ path: `${EDGEREEL_SCREENSHOTS}/${view}.png`, fullPage: true, caret: "initial" });
      assert.deepEqual(found, [], view);
      assert.equal(await page.evaluate("document.documentElement.scrollWidth"), width, view);
    }
  }
}

/** Holds a time that a page shows, with or without its date, to UTC and 24 h. The tab's own zone is another. */
export function isUTC(shown, fromMS, toMS = Date.now()) {
  assert.match(shown, /^(\d{4}-\d\d-\d\d )?\d\d:\d\d:\d\d$/);
  for (let ms = fromMS - (fromMS % 1000); ms <= toMS; ms += 1000) {
    if (new Date(ms).toISOString().slice(0, 19).replace("T", " ").endsWith(shown)) return;
  }
  assert.fail(`${shown} is not between ${new Date(fromMS).toISOString()} and ${new Date(toMS).toISOString()}`);
}

export const button = (page, name) => page.getByRole("button", { name, exact: true });
export const sees = (page, text) => page.getByText(text).first().waitFor();
export const rows = (page, name) => page.getByRole("region", { name, exact: true }).locator("tbody tr");

export const fact = (page, name) => page.locator(`dt:text-is("${name}") + dd`).innerText();

export const go = (page, name) => page.getByRole("link", { name, exact: true }).click();

/** Waits for a table, and returns the texts of its cells. */
export async function cells(page, name) {
  await rows(page, name).first().waitFor();
  return rows(page, name).evaluateAll((all) => all.map((row) => [...row.cells].map((cell) => cell.textContent)));
}

export async function signIn(page, token) {
  await page.getByLabel("Token").fill(token);
  await button(page, "Sign in").click();
}

export async function search(page, id) {
  await page.getByRole("searchbox").fill(id);
  await button(page, "Search").click();
}

/** Opens a node's console at a fragment in a new tab, and signs in with the token that the Go test issued to `who`. */
export async function consoleAs(t, who, fragment = "") {
  const page = await tab(t, { permissions: ["clipboard-read", "clipboard-write"] });
  await page.goto(new URL(`/console${fragment}`, nodes[0].streamURL).href);
  await signIn(page, process.env[`EDGEREEL_${who}_TOKEN`]);
  await button(page, "Sign out").waitFor();
  return page;
}

/** Plays one step, and gives what the page then says of its connection. */
export async function spin(page, press = () => page.locator(".choice, .spin").first().click()) {
  await page.locator(".spin[aria-disabled=false]").first().waitFor();
  await page.evaluate(() => {
    self.spun = new Promise((done) =>
      new MutationObserver(done).observe(document.querySelector(".spin"), { attributes: true }),
    );
  });
  await press();
  await page.evaluate("spun.then(() => {})");
  await page.waitForFunction(() => document.querySelector(".spin[aria-disabled=false]"));
  const [node, way, took] = String(await page.locator(".connection").allInnerTexts()).split(" · ");
  return { node, way, tookMS: Number.parseInt(took, 10) };
}

/** Buys the game's feature, and plays its first step. */
export async function buy(page) {
  await page.locator(".buy").click();
  await spin(page, () => button(page, /^Pay /).click());
}

export async function startAutoplay(page) {
  await button(page, "Autoplay").click();
  await page.getByLabel("Number of rounds").selectOption("50");
  await page.getByLabel("Lose at most").selectOption("50");
  await button(page, "Start").click();
}

export async function finishRound(page) {
  while (await page.getByLabel("Stake").isDisabled()) await spin(page);
}

export async function playRound(page) {
  await spin(page);
  await finishRound(page);
}

export async function verifyNewest(page) {
  await rows(page, "Your rounds")
    .first()
    .getByRole("button", { name: /^Verify/ })
    .click();
  return page.locator(".verdict .state").innerText();
}

export const reloadFrame = (frame) =>
  Promise.all([frame.waitForNavigation(), frame.evaluate("setTimeout(() => location.reload())")]);

/** Checks that elements of a page or frame are visible without scrolling, on a phone held both ways and a desktop. */
export async function fitsDevices(page, name, frame, selectors) {
  for (const [device, width, height] of [
    ["portrait", 390, 664],
    ["landscape", 844, 340],
    ["desktop", 1280, 800],
  ]) {
    await page.setViewportSize({ width, height });
    await frame.waitForFunction((width) => innerWidth === width, width);
    await frame.evaluate("new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn)))");
    if (EDGEREEL_SCREENSHOTS)
      await page.screenshot({ path: `${EDGEREEL_SCREENSHOTS}/${name}-${device}.png`, caret: "initial" });
    for (const selector of selectors) {
      const box = await frame.locator(selector).boundingBox();
      const fits = box.x >= 0 && box.y >= 0 && box.x + box.width <= width && box.y + box.height <= height;
      assert.ok(fits, `${name}, ${device}: ${selector} is at ${JSON.stringify(box)}`);
    }
  }
}

/** Serves a page on a free port, as a casino or a studio's development server does. */
export async function serve(t, html) {
  const server = createServer((_, response) => response.setHeader("Content-Type", "text/html").end(html));
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  t.after(() => server.close());
  return `http://127.0.0.1:${server.address().port}/`;
}
