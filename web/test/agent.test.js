// A support agent's work in the console, at a brand that requires signatures.
import assert from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { readFileSync } from "node:fs";
import { before, test } from "node:test";
import {
  audit,
  button,
  cells,
  consoleAs,
  go,
  nodes,
  operate,
  rows,
  search,
  sees,
  serve,
  signIn,
  tab,
} from "./browser.js";
import { newCustomer } from "./customer.js";

const tabs = (page) => page.locator("header nav a").allInnerTexts();
const reasons = (page) => page.getByRole("region", { name: "Can the player play?" }).locator("li").allInnerTexts();

async function review(page, fields) {
  for (const [label, value] of Object.entries({ ...fields, Reason: "Ticket <7>" })) {
    const field = page.locator("form.change").getByLabel(new RegExp(`^${label}`));
    const isSelect = await field.evaluate((element) => element.tagName === "SELECT");
    await (isSelect ? field.selectOption({ label: value }) : field.fill(value));
  }
  await button(page, "Review").click();
}

async function change(page, opener, fields, question, result) {
  await opener.click();
  await review(page, fields);
  await sees(page, question);
  await button(page, "Confirm").click();
  await sees(page, result);
}

const consoleURL = new URL("/console", nodes[0].streamURL).href;

let cemPlays;
let ann;
let play;
before(async () => {
  ann = await newCustomer("ann");
  await newCustomer("bob");
  await newCustomer("eli");
  await operate("BlockPlayer", {
    player: "eli",
    key: "aml",
    person: "compliance",
    reason: "Source of funds",
    freezeMoney: true,
  });
  const { wallet } = await newCustomer("fin");
  await operate("Withdraw", { wallet, transactionId: "everything", amountMinor: 100_000, currency: "EUR" });
  await ann.grant("welcome", "harbor-lines", 5);
  await (await ann.openSession("comet-spins"))({ mode: "buy" });
  play = await ann.openSession("harbor-lines");
  cemPlays = await (await newCustomer("cem")).openSession("harbor-lines");
  await operate("BrandService/SetBrand", { profile: { name: "careful", confirmIncreases: true }, reason: "test" });
  const addKeys = [generateKeyPairSync("ed25519").publicKey.export({ type: "spki", format: "pem" })];
  const unsignedGrants = [{ currency: "EUR", dailyStakesMinor: "50000" }];
  await operate("AccessService/UpdateAccess", { addKeys, requireSignatures: true, unsignedGrants });
});

test("support sets a limit, sees why the player cannot play, and excludes them", async (t) => {
  const page = await consoleAs(t, "SUPPORT");
  await search(page, "ann");
  await button(page, "Set a limit").waitFor();
  assert.equal(await button(page, "Grant free rounds").count(), 0);
  await button(page, "Set a limit").click();
  await review(page, { EUR: "5,00" });
  await sees(page, "enter a number such as 1500.00");
  await review(page, { EUR: "5" });
  await sees(page, "Set the daily loss limit to 5.00 EUR?");
  await button(page, "Confirm").click();
  await sees(page, "The player cannot start a paid round, but");
  assert.match(
    String(await reasons(page)),
    /0.00 EUR is left of the daily loss limit of 5.00 EUR.*unfinished round[^(]*\(comet-spins/,
  );
  await assert.rejects(play(), /loss_limit/);
  assert.match(String(await cells(page, "Limits")), /^Daily loss limit,5.00 EUR,7.50 EUR,/);
  assert.match(String(await cells(page, "Free rounds")), /^active,harbor-lines,5 of 5,0.10 EUR/);
  assert.match(String(await cells(page, "Open rounds")), /^round 1,comet-spins,buy/);
  await rows(page, "Ledger entries").getByText("Daily loss limit: 5.00 EUR").waitFor();

  await button(page, "Set a limit").click();
  await review(page, { EUR: "50" });
  await button(page, "Confirm").click();
  await sees(page, /cannot apply before .* must confirm it/);
  await sees(page, "50.00 EUR if the player confirms it");
  assert.equal(await button(page, "Confirm increase").count(), 0);
  await page.getByText("Games that the brand offers").click();
  await rows(page, "Catalogue").getByText("harbor-lines").waitFor();

  await button(page, "Exclude the player").click();
  await review(page, { Kind: "Self-exclusion", Term: "6 months" });
  await sees(page, /at least until .* Nobody can undo .* lasts until staff lift it/);
  await audit(page, "agent-wallet");
  await button(page, "Confirm").click();
  await sees(page, "The operator has blocked the player");
  assert.match(String(await cells(page, "Blocks")), /^self-exclusion,.*Ticket <7>,carla/);
  assert.equal(await button(page, "Lift").count(), 0);

  await page.goto(page.url().replace("player=ann", "player=bob"));
  await sees(page, "does not belong to the player");
  await button(page, "Exclude the player").click();
  await review(page, { Kind: "Self-exclusion", Term: "No end" });
  await button(page, "Confirm").click();
  await sees(page, "Not applied: the wallet is another player's");
});

test("a player without a wallet is excluded until a date", async (t) => {
  const page = await consoleAs(t, "SUPPORT");
  await search(page, `${"5f".repeat(16)}-7`);
  await sees(page, "Nothing that this token may see");
  assert.equal(await page.getByRole("link", { name: /^Exclude/ }).count(), 0);
  await search(page, "ANN.");
  await go(page, "Exclude a player with this id, who has no wallet yet");
  await sees(page, "The player ann has a similar id");
  await button(page, "Exclude the player").click();
  assert.equal(await page.getByLabel(/^Kind/).inputValue(), "");
  await review(page, { Kind: "Self-exclusion", Term: "Until a date", "Last day": "2020-02-29" });
  await sees(page, "Enter a last day that is not in the past.");
  await page.getByLabel(/^Last day/).fill("2099-02-28");
  await page.getByLabel("Reason").fill("я".repeat(194));
  await button(page, "Review").click();
  await sees(page, "Only its first 128 characters fit.");
  await review(page, {});
  await button(page, "Confirm").click();
  await sees(page, "The id is excluded at least until 2099-03-01 00:00:00 UTC, but no wallet has it.");
  assert.match(String(await cells(page, "Blocks")), /^self-exclusion,.*after 2099-03-01 00:00:00,Ticket <7>/);
});

test("a new tab gets the token that was used last", async (t) => {
  const carla = await consoleAs(t, "SUPPORT");
  const pat = await carla.context().newPage();
  await pat.addInitScript(() => sessionStorage.getItem("console") ?? sessionStorage.setItem("console", ""));
  await pat.goto(carla.url());
  await signIn(pat, process.env.EDGEREEL_PROMOTIONS_TOKEN);
  for (const [name, page] of Object.entries({ carla, pat })) {
    const opened = page.context().waitForEvent("page");
    await page.getByRole("link", { name: "Money", exact: true }).click({ modifiers: ["ControlOrMeta"] });
    const other = await opened;
    await sees(other, `${name} at demo`);
    await other.close();
  }
});

test("a link opens in a new tab without signing in, and signing out ends both", async (t) => {
  const page = await consoleAs(t, "SUPPORT");
  const opened = page.context().waitForEvent("page");
  await page.getByRole("link", { name: "Money", exact: true }).click({ modifiers: ["ControlOrMeta"] });
  const other = await opened;
  await sees(other, "carla at demo");
  await page.goto("about:blank");
  await button(other, "Sign out").click();
  await page.goBack();
  await signIn(page, process.env.EDGEREEL_SUPPORT_TOKEN);
  await signIn(other, process.env.EDGEREEL_SUPPORT_TOKEN);
  await sees(page, "carla at demo");
  await button(other, "Sign out").click();
  await button(page, "Sign in").waitFor();
});

test("a grant whose responses are lost is made once", async (t) => {
  const page = await consoleAs(t, "PROMOTIONS");
  await search(page, "bob");
  await sees(page, "The player can start a paid round in every game.");
  assert.equal(await button(page, "Set a limit").count(), 0);
  await button(page, "Grant free rounds").click();
  await review(page, { Game: "harbor-lines", Rounds: "10", Stake: "0.2" });
  await sees(page, "The stakes total 2.00 EUR.");
  await page.evaluate(() => {
    const original = self.fetch;
    self.fetch = async (url, init) => {
      const response = await original(url, init);
      if (url.endsWith("/GrantFreeRounds") && !self.repaired) throw new Error("lost");
      return response;
    };
  });
  await button(page, "Confirm").click();
  await sees(page, "The outcome is unknown");
  await audit(page, "agent-grant");
  await page.evaluate("self.repaired = true");
  await button(page, "Retry").click();
  await sees(page, "Granted 10 free rounds");
  await page.reload();
  assert.equal((await cells(page, "Free rounds")).length, 1);
  await change(page, button(page, "Cancel grant"), {}, "Cancel 10 unplayed free rounds", "Cancelled 10 free rounds.");
  assert.match(String(await cells(page, "Free rounds")), /^cancelled,/);
});

test("support signs a player out, and lifts what it has placed", async (t) => {
  const page = await consoleAs(t, "SUPPORT", "#support/search?id=cem");
  await sees(page, "carla at demo");
  await change(page, button(page, "Sign the player out"), {}, "or stop a new launch", "is signed out of all games");
  await assert.rejects(cemPlays(), /token_revoked/);

  // The term doubles until the node receives the request in time.
  const token = process.env.EDGEREEL_PORTAL_TOKEN;
  for (let termMS = 500, placed; !placed; termMS *= 2) {
    const request = {
      player: "cem",
      key: `day-off-${termMS}`,
      person: "portal",
      reason: "A day off",
      selfExclusion: true,
    };
    placed = await operate("BlockPlayer", { ...request, untilMs: Date.now() + termMS }, token).catch((error) =>
      assert.match(error.message, /future time/),
    );
  }
  const block = { Kind: "Block that staff can lift", Term: "1 day" };
  await change(page, button(page, "Exclude the player"), block, "then ends by itself", "also has 1 other block");
  await sees(page, "The player cannot play.");
  const lift = (reason) => button(rows(page, "Blocks").filter({ hasText: reason }), "Lift");
  await lift("Ticket").waitFor();
  await audit(page, "agent-lift");
  await change(page, lift("Ticket"), {}, "Lift the block of cem", "still has 1 block");
  await change(page, lift("A day off"), {}, "only if the player has asked", "has no other block");
  await sees(page, "The player can start a paid round in every game.");

  const cap = (EUR, result) =>
    change(page, button(page, "Set a limit"), { Kind: "Stake cap", EUR }, "24 hours", result);
  await cap("0.05", "the player's stake cap is 0.05 EUR");
  await cap("2", "must confirm it");
  // Only this browser thinks that the increase is due, and the node has the last word.
  await button(page, "Sign out").click();
  await page.clock.setSystemTime(Date.now() + 25 * 3_600_000);
  await signIn(page, process.env.EDGEREEL_SUPPORT_TOKEN);
  await change(
    page,
    button(page, "Confirm increase"),
    {},
    "stake cap to 2.00 EUR",
    /Not applied: .* can be confirmed from/,
  );
  await button(page, "Cancel").click();
  await change(page, button(page, "Cancel increase"), {}, "waits 24 hours again", "The stake cap is now 0.05 EUR.");
});

test("only a node's yes is green, and a money freeze stays without a signature", async (t) => {
  const page = await consoleAs(t, "SUPPORT");
  const green = async (player, text) => {
    await search(page, player);
    await sees(page, text);
    return page.locator(".standing .good").count();
  };
  assert.equal(await green("bob", "can start a paid round in every game"), 1);
  assert.equal(await green("fin", "costs 0.10 EUR, and the balance is 0.00 EUR"), 0);
  assert.equal(await green("eli", "has blocked the player"), 0);
  await change(page, button(page, "Lift"), {}, "Lift the money freeze", /Not applied: .*signature.*cannot sign/);
});

test("the guide's sign-in page opens the console, and the token leaves with the session", async (t) => {
  const [, source] = /```js\n(export .*?)```/s.exec(readFileSync("../docs/reference/access.md", "utf8"));
  const { consolePage } = await import(`data:text/javascript,${encodeURIComponent(source)}`);
  const portalToken = process.env.EDGEREEL_PORTAL_TOKEN;
  const settings = { api: nodes[0].url, consoleURL: `${consoleURL}#money`, brand: "demo", portalToken };
  const html = await consolePage(settings, "dana@demo.example", ["support"]);
  const [, token] = /value="(.*?)"/.exec(html);
  const [portal, page, requests] = [await serve(t, html), await tab(t), []];
  page.on("request", (request) => requests.push(`${request.method()} ${request.url()}`));
  await page.clock.install();
  const enter = async () => {
    await page.goto(portal, { waitUntil: "commit" });
    await sees(page, "dana@demo.example at demo");
  };
  const kept = () =>
    page.evaluate("JSON.stringify([sessionStorage, localStorage, document.cookie, document.head.outerHTML])");

  await enter();
  assert.equal(page.url(), settings.consoleURL);
  for (let i = 0; i < 2; i++) {
    await page.clock.fastForward("08:00");
    await page.keyboard.press("Shift");
  }
  assert.ok((await kept()).includes(token));
  await page.clock.fastForward("15:01");
  await sees(page, "signed out after 15 minutes");
  await page.reload();
  await button(page, "Sign in").waitFor();
  assert.equal(requests.filter((line) => line.startsWith(`POST ${consoleURL}`)).length, 1);
  const history = JSON.stringify(await (await page.context().newCDPSession(page)).send("Page.getNavigationHistory"));
  assert.ok(!String([requests, history, await kept()]).includes(token));
  assert.ok(!history.includes(`"url":"${portal}"`), "Back must not sign in again");

  // The browser under test keeps no pages for the Back button, so this acts as if it had restored one.
  await enter();
  await page.evaluate(`sessionStorage.console = ""; dispatchEvent(new Event("pageshow"))`);
  await button(page, "Sign in").waitFor();

  await enter();
  await operate("TrustService/Revoke", { holder: "demo/dana@demo.example" }, portalToken);
  await sees(page, "You were signed out: the token was revoked.");
  await page.goto(portal, { waitUntil: "commit" });
  await sees(page, /Not signed in: .*revoked/);
});

test("a token gets only the tabs that it can use", async (t) => {
  for (const [who, want] of Object.entries({
    SUPPORT: ["Support", "Money"],
    AUDITOR: ["Regions", "Support", "Reports"],
    REPORTS: ["Support", "Reports"],
  })) {
    const page = await consoleAs(t, who);
    assert.deepEqual(await tabs(page), want);
    const first = await page.locator("header [aria-current=page]").innerText();
    assert.equal(first, who === "REPORTS" ? "Reports" : "Support");
    await go(page, "Support");
    const refused = [];
    page.on("response", (response) => [401, 403].includes(response.status()) && refused.push(response.url()));
    for (const name of want.filter((name) => name !== "Support"))
      await Promise.all([page.waitForResponse(/edgereel\.v1/), go(page, name)]);
    await go(page, "Support");
    await sees(page, "Search for an id");
    await search(page, `${ann.wallet}-1`);
    await sees(page, "Step 1");
    assert.deepEqual(refused, [], who);
    await button(page, "Sign out").click();
    await signIn(page, process.env.EDGEREEL_OPERATOR_TOKEN);
    await sees(page, "Use a token that cannot move money");
  }
});
