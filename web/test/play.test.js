import assert from "node:assert/strict";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import {
  audit,
  button,
  buy,
  demo,
  finishRound,
  isUTC,
  link,
  nodes,
  operate,
  rows,
  sees,
  spin,
  startAutoplay,
  tab,
  verifyNewest,
} from "./browser.js";
import { load } from "./load.js";

async function sit(page, url, game) {
  await page.goto(url);
  await page.getByRole("link", { name: game }).click();
}

/** Plays until the stream is open, and gives the number of spins. */
async function ontoStream(page) {
  for (let spins = 1; spins < 40; spins++) if ((await spin(page)).way === "WebTransport") return spins;
  assert.fail("no spin goes over WebTransport");
}

async function balanceIsLedgers(page, wallet) {
  const { balanceMinor } = (await operate("GetWallet", { wallet })).wallet;
  assert.equal((await page.locator(".balance b").innerText()).replace(/\D/g, ""), balanceMinor);
}

/** Counts the different pictures that the reels show in ten frames. */
const pictures = (page) =>
  page.evaluate(async () => {
    const seen = new Set();
    await new Promise(requestAnimationFrame);
    for (let i = 0; i < 10; i++) {
      await new Promise(requestAnimationFrame);
      seen.add(document.querySelector("canvas").toDataURL());
    }
    return seen.size;
  });

/** Seats a player whose answers pass through `change`. */
async function sitBehind(page, change) {
  await page.addInitScript("delete self.WebTransport");
  await page.route("**/edgereel.v1.PlayerService/Play", async (route) => {
    const response = await route.fetch();
    await route.fulfill({ response, json: await change(await response.json()) });
  });
  const { wallet, token } = demo.players[2];
  await sit(page, `${link}&wallet=${wallet}&token=${token}`, "Harbor Lines");
  await button(page, "Spin").waitFor();
}

/** Fills `spoken`. A screen reader speaks what changes in a live region that was there before. */
const listen = (page) =>
  page.getByRole("status").evaluate((region) => {
    self.spoken = [];
    const note = () => region.textContent && self.spoken.push([region.textContent, region.matches(".won")]);
    new MutationObserver(note).observe(region, { subtree: true, childList: true, characterData: true });
  });

test("each result is spoken, and only a return above the stake is a win", async (t) => {
  const page = await tab(t, { reducedMotion: "reduce" });
  let roundWinMinor;
  await sitBehind(page, (played) => ({ ...played, roundWinMinor }));
  await listen(page);
  for (roundWinMinor of ["0", "0", "1", "2500"]) await spin(page);
  const stake = await page.getByLabel("Stake").locator(":checked").innerText();
  assert.deepEqual(await page.evaluate("spoken"), [
    ["No win", false],
    ["No win", false],
    [`€0.01 of ${stake} returned`, false],
    ["Won €25.00", true],
  ]);
  await page.unrouteAll({ behavior: "ignoreErrors" });
});

/** Seats a player whose steps are answered from the reports of `edgereel studio try --json`. No node sees them. */
async function sitAtRecord(page, game, reports) {
  const { wallet, token } = demo.players[2];
  const before = (await operate("GetWallet", { wallet })).wallet;
  let first;
  await page.addInitScript("delete self.WebTransport");
  await page.route("**/edgereel.v1.PlayerService/Play", (route) => {
    const { step } = route.request().postDataJSON(); // a slow step is sent twice
    first ??= step;
    const played = reports.slice(0, step - first + 1);
    const report = played.at(-1);
    const changeOf = (r) => (r.closed ? r.won_minor - r.stake_minor : 0);
    const closedMinor = played.slice(0, -1).reduce((sum, r) => sum + changeOf(r), Number(before.balanceMinor));
    return route.fulfill({
      json: {
        round: `${wallet}-${report.round}`,
        step,
        position: { walletSeq: Number(before.walletSeq) + played.length },
        balanceMinor: closedMinor - report.stake_minor + report.won_minor,
        costMinor: report.step === 1 ? report.stake_minor : 0,
        winMinor: report.win_minor,
        roundWinMinor: report.won_minor,
        realityCheck: {},
        roundOpen: !report.closed,
        nextActions: report.closed ? 0 : 1 << 1,
        presentation: btoa(JSON.stringify(report.presentation)),
      },
    });
  });
  await sit(page, `${link}&wallet=${wallet}&token=${token}`, game);
  await button(page, "Spin").waitFor();
}

/**
 * Reads the pixels of five reels of three rows, in half rows from the top. "#" is a cell with a frame, "." one without,
 * and "-" a line that crosses from one reel to the next. Gold says whether all of that is celebrated.
 */
async function marks(page) {
  const { layoutOf, colourOf } = await load("screen/cabinet");
  const size = await page.locator("canvas").evaluate(async (canvas) => {
    await new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn)));
    return { width: canvas.width, height: canvas.height };
  });
  const [festive, muted] = [true, false].map((won) => [0, 1, 2].map((n) => colourOf(n, won)));
  return page.locator("canvas").evaluate(readMarks, { ...layoutOf(size, 5, 3), festive, muted });
}

function readMarks(canvas, { left, top, width, height, festive, muted }) {
  const { data } = canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height);
  const found = [];
  const marked = (x, y) => {
    const at = 4 * (Math.floor(top + y * height) * canvas.width + Math.floor(left + x * width));
    const colour = `#${[...data.slice(at, at + 3)].map((part) => part.toString(16)).join("")}`;
    return [...festive, ...muted].includes(colour) && found.push(colour);
  };
  const sign = (x, y) => {
    if (x % 2 === 1) return marked((x + 1) / 2, (y + 1) / 2) ? "-" : " ";
    if (y % 2 === 1) return " ";
    return marked(x / 2 + 0.05 * Math.min(1, height / width), y / 2 + 0.3) ? "#" : ".";
  };
  const picture = [0, 1, 2, 3, 4].map((y) => Array.from({ length: 9 }, (_, x) => sign(x, y)).join(""));
  return { picture: picture.join("|"), gold: found.length > 0 && found.every((colour) => festive.includes(colour)) };
}

/** Makes the reports of one round from its presentations. */
const roundOf = (...presentations) =>
  presentations.map((presentation, n) => {
    const [closed, won] = [n === presentations.length - 1, Number(presentation.win ?? 0)];
    return { round: 1, step: n + 1, stake_minor: 10, win_minor: won, won_minor: won, closed, presentation };
  });
const gridOf = (text) => text.split("|").map((reel) => reel.split(" "));

/** Returns the pixels in the middle of a cell of five reels of three rows. */
async function cellPixels(page, reel, row) {
  const { layoutOf } = await load("screen/cabinet");
  const canvas = page.locator("canvas");
  const { left, top, width, height } = layoutOf(
    await canvas.evaluate(({ width, height }) => ({ width, height })),
    5,
    3,
  );
  return canvas.evaluate(
    (reels, area) =>
      reels
        .getContext("2d")
        .getImageData(...area)
        .data.join(),
    [left + (reel + 0.4) * width, top + (row + 0.4) * height, width / 5, height / 5],
  );
}

test("money symbols show amounts, stay while they are held, and are collected", async (t) => {
  const grid = gridOf("coin empty empty|empty coin empty|empty empty empty|empty empty coin|coin empty empty");
  const values = JSON.parse('[[0,0,"5"],[1,1,"1250"],[3,2,"123456789"],[4,0,"50000000"]]');
  const held = values.map((entry) => entry.slice(0, 2));
  const screen = { grid, values, held, feature: "coin <b>rush", meters: [{ name: "coins", value: 4, max: 15 }] };
  const wins = [{ kind: "collect", symbol: "coin", count: 4, cells: held, multiplier: 2, win: "346916088" }];
  const page = await tab(t);
  await sitAtRecord(
    page,
    "Comet Spins",
    roundOf({ ...screen, respins_left: 3 }, { ...screen, wins, win: wins[0].win }),
  );
  await spin(page);
  const label = await page.locator("canvas").getAttribute("aria-label");
  assert.match(label, /^Reel 1: coin €0\.05 \(held\), empty, .* coin €1,234,567\.89 \(held\)\. Reel 5/);
  assert.match(await page.locator(".banner").textContent(), /^coin <b>rush · Respins 3/);
  assert.equal(await page.getByRole("list", { name: "Progress" }).textContent(), "coins 4 of 15");
  await audit(page, "held");

  // The notice of a slow step would resize the reels.
  await page.locator(".screen").evaluate(({ style }) => Object.assign(style, { flex: "none", height: "300px" }));
  await page.waitForFunction(() => document.querySelector("canvas").height === 300);
  await marks(page); // it waits for the canvas to be drawn
  const [kept, free] = [await cellPixels(page, 1, 1), await cellPixels(page, 2, 1)];
  const { promise: looked, resolve } = Promise.withResolvers();
  await page.route("**/edgereel.v1.PlayerService/Play", (route) => looked.then(() => route.fallback()));
  await spin(page, async () => {
    await page.locator(".spin").click();
    while ((await cellPixels(page, 2, 1)) === free);
    assert.ok((await cellPixels(page, 1, 1)) === kept, "a held symbol has moved");
    resolve();
  });
  assert.equal(await page.locator(".wins").textContent(), "Collected · 4 coin · ×2 €3,469,160.88");
  await audit(page, "collected");
});

test("a ways screen has its sideways reel, and the number of ways of its last fall", async (t) => {
  const grid = gridOf(
    "kite leaf bell|kite harp reed|wild fern leaf bell harp reed|moth kite bell|reed fern harp leaf|bell moth",
  );
  const wins = [{ symbol: "kite", count: 4, ways: 1, win: "20" }];
  const fallen = grid.map((reel) => reel.map((symbol) => (["kite", "wild"].includes(symbol) ? "pebble" : symbol)));
  const page = await tab(t);
  const falls = [{ grid: fallen, ways: 1296 }];
  await sitAtRecord(page, "Comet Spins", roundOf({ grid, top_reel: [1, 4], ways: 9, falls, wins, win: "20" }));
  await spin(page);
  const label = await page.locator("canvas").getAttribute("aria-label");
  assert.match(
    label,
    /Reel 2: harp, reed\. .* Top reel, above reels 2 to 5: pebble, pebble, moth, reed\. 1,296 ways\.$/,
  );
  await audit(page, "top-reel");
});

test("free spins are counted down aloud, and the lines that paid are drawn", async (t) => {
  // edgereel studio try games/comet-spins/comet-spins.wasm --seed 3 --json: --round 18, then steps 1, 7, 10 and 11
  // of --round 55.
  const reports = readFileSync("test/comet-spins.jsonl", "utf8").trim().split("\n").map(JSON.parse);
  const steps = [
    // Line 5, three long, returns less than the stake.
    ["€0.06 of €0.10 returned", false, ". . # . .|   -     |. # . . .| -       |# . . . ."],
    // Line 3, two long, and line 7, four long. Three scatters pay too.
    ["€1.72 so far · 10 free spins left", true, ". . . # .|     -   |# . # . #|   -     |#-# # . ."],
    // Line 2, four long, and line 8, three long. Both have wilds.
    ["€7.12 so far · 4 free spins left", true, "#-#-#-# .| -       |# . . . .|         |. . . . ."],
    ["€7.12 so far · 1 free spin left", true, ". . . . .|         |. . . . .|         |. . . . ."],
    // Line 9, two long.
    ["Won €7.18", true, ". . . . .|         |# . . . .| -       |. # . . ."],
  ];
  const page = await tab(t, { reducedMotion: "reduce" });
  await sitAtRecord(page, "Comet Spins", reports);
  await listen(page);
  for (const [i, [text, won, picture]] of steps.entries()) {
    const { presentation, closed } = reports[i];
    await spin(page);
    assert.equal(await page.getByRole("status").innerText(), text);
    assert.deepEqual(await marks(page), { picture, gold: won && picture.includes("#") }, text);
    assert.equal(
      await page.locator("canvas").getAttribute("aria-label"),
      presentation.grid.map((reel, n) => `Reel ${n + 1}: ${reel.join(", ")}.`).join(" "),
    );
    assert.equal(await page.getByLabel("Stake").isEnabled(), closed, text);
    if (i === 0) assert.match(await page.locator(".wins").textContent(), /^Line 5 · 3 \w+ €0.06$/);
    if (i === 2) await audit(page, "slot-win");
  }
  assert.deepEqual(
    await page.evaluate("spoken"),
    steps.map(([text, won]) => [text, won]),
  );
  assert.deepEqual(await rows(page, "Your rounds").locator(".figure").allInnerTexts(), [
    "€0.10",
    "€7.18",
    "€0.10",
    "€0.06",
  ]);
  await page.unrouteAll({ behavior: "ignoreErrors" });
});

test("reels do not turn under reduced motion", async (t) => {
  const page = await tab(t, { viewport: { width: 390, height: 800 } });
  let seen;
  // The answer waits for the frames, so a slow machine sees as many as a fast one.
  await sitBehind(page, async (played) => {
    seen ??= pictures(page);
    await seen;
    return played;
  });
  for (const reducedMotion of ["no-preference", "reduce"]) {
    await page.emulateMedia({ reducedMotion });
    seen = undefined;
    await spin(page);
    assert.equal((await seen) === 1, reducedMotion === "reduce", `${await seen} pictures with ${reducedMotion}`);
  }
  await page.unrouteAll({ behavior: "ignoreErrors" });
});

test("a round with a choice is played and verified", async (t) => {
  const page = await tab(t, { reducedMotion: "reduce" });
  await sit(page, link, "Ember Vault");
  await buy(page);
  await spin(page, () => button(page, /^Bold/).click());
  await finishRound(page);
  assert.match(await verifyNewest(page), /^Verified.*fixed before yours was generated\.$/);
  await balanceIsLedgers(page, demo.players[0].wallet);
});

test("an answer that the seed does not give is found", async (t) => {
  const page = await tab(t);
  await page.addInitScript("delete self.WebTransport");
  await page.route("**/edgereel.v1.PlayerService/Play", async (route) => {
    const response = await route.fetch();
    await route.fulfill({ response, json: { ...(await response.json()), winMinor: "1", roundWinMinor: "1" } });
  });
  await sit(page, link, "Quarry Falls");
  await spin(page);
  assert.match(await verifyNewest(page), /step 1 differs in its win/);
  await page.unrouteAll({ behavior: "ignoreErrors" });
});

test("nothing is staked that was not asked for", async (t) => {
  const page = await tab(t, { reducedMotion: "reduce" });
  await page.addInitScript("delete self.WebTransport");
  await page.route("**/edgereel.v1.PlayerService/Play", () => {});
  await page.clock.install();
  // Gives autoplay's timer its turn right after an event, before the next frame.
  const lateInAutoplay = (selector, done) => async () => {
    await button(page, "Autoplay").click();
    await page.locator(".confirm[aria-disabled=false]").waitFor();
    await page.clock.pauseAt((await page.evaluate("Date.now()")) + 600_000);
    await page.locator(".confirm").dispatchEvent("click");
    await page.clock.runFor(499);
    await page.evaluate("self.frame = requestAnimationFrame; requestAnimationFrame = () => 0");
    await page.locator(selector).dispatchEvent("click");
    await sees(page, done);
    await page.clock.runFor(2000);
    await page.evaluate("void (requestAnimationFrame = frame)");
    await page.clock.resume();
  };
  const slips = {
    "the second half of a double click in the lobby": () => page.locator(".spin").dispatchEvent("click", { detail: 2 }),
    "a shortcut with the space bar": () => page.keyboard.press("Control+Space"),
    "the space bar on a link": () => page.getByRole("link", { name: "Lobby" }).press("Space"),
    "a held Enter": async () => {
      await page.locator("h1").click();
      await page.keyboard.down("Enter");
      await page.locator(".spin").focus();
      await page.keyboard.press("Enter");
    },
    "a late Stop": lateInAutoplay(".auto", /^Autoplay$/),
    "leaving late": lateInAutoplay("[href='#lobby']", "Choose a game"),
  };
  await sit(page, link, "Quarry Falls");
  for (const [name, slip] of Object.entries(slips)) {
    await button(page, "Spin").waitFor();
    await slip();
    await page.evaluate("location.hash = 'quarry-falls'");
    assert.equal(await button(page, "Spin").getAttribute("aria-disabled"), "false", name);
  }
});

test("a second tab does not show the first one's round as its own", async (t) => {
  const page = await tab(t, { reducedMotion: "reduce" });
  const { wallet } = demo.players[0];
  const session = async () =>
    (await operate("GetWallet", { wallet })).wallet.sessions.find(({ game }) => game === "quarry-falls");
  await sit(page, link, "Quarry Falls");
  const other = await tab(t, { reducedMotion: "reduce" });
  await sit(other, link, "Quarry Falls");
  await button(page, "Spin").waitFor();
  await spin(other);
  // Changes come in order: who shows the deposit has heard of the spin.
  await operate("Deposit", { wallet, transactionId: crypto.randomUUID(), amountMinor: 1, currency: "EUR" });
  await rows(page, "Payments").waitFor();
  const before = await session();
  await spin(page);
  assert.equal(Number((await session()).rounds), Number(before.rounds) + 1);
});

/** Stands between the browser and a node's UDP port. */
async function firewall(t, node, passes) {
  const bound = async () => {
    const socket = createSocket("udp4").bind(0, "127.0.0.1").unref();
    await once(socket, "listening");
    return socket;
  };
  const [front, back] = [await bound(), await bound()];
  let browserPort;
  front.on("message", (packet, from) => {
    browserPort = from.port;
    if (passes()) back.send(packet, Number(new URL(node.streamURL).port), "127.0.0.1");
  });
  back.on("message", (packet) => passes() && front.send(packet, browserPort, "127.0.0.1"));
  t.signal.addEventListener("abort", () => front.close() && back.close());
  return { ...node, url: new URL(node.streamURL).origin, streamURL: `https://127.0.0.1:${front.address().port}/play` };
}

for (const when of ["from the start", "half way"]) {
  test(`a node's own page plays over HTTP/2 where UDP is dropped ${when}`, async (t) => {
    let open = when === "half way";
    const behind = await Promise.all(nodes.map((node) => firewall(t, node, () => open)));
    const page = await tab(t, { bypassCSP: true }); // the policy does not name the firewall's ports
    await page.route("**/nodes.json", (route) => route.fulfill({ json: { nodes: behind } }));
    const { wallet, token } = demo.players[1];
    await sit(page, `${behind[0].url}/#wallet=${wallet}&token=${token}`, "Harbor Lines");
    await button(page, "Spin").waitFor();
    const seatedMS = await page.evaluate("Math.round(performance.now())");
    if (open) await ontoStream(page);
    open = false;
    const [first, second] = [await spin(page), await spin(page)];
    t.diagnostic(
      `UDP dropped ${when}: seated after ${seatedMS} ms, then spins of ${first.tookMS} and ${second.tookMS} ms`,
    );
    assert.equal(second.way, "HTTPS");
    assert.equal(
      await page.evaluate(
        "performance.getEntries().find((e) => e.name.endsWith('/GetWallet') && e.nextHopProtocol).nextHopProtocol",
      ),
      "h2",
    );
    assert.ok(!page.url().includes(token));
    await balanceIsLedgers(page, wallet);
  });
}

/** Kills a region while Autoplay runs, and describes the longest time between two acknowledged spins. */
async function killInAutoplay(page, region) {
  await page.evaluate(() => {
    self.steps = [];
    new PerformanceObserver((list) => self.steps.push(...list.getEntriesByName("step"))).observe({ type: "measure" });
  });
  await startAutoplay(page);
  await page.waitForFunction(() => self.steps.length > 0);
  await button(page, `Kill ${region}`).click();
  // While reels turn, a failover would go unseen. So the kill is aimed at the end of Autoplay's
  // pause of 500 ms. Only the figure depends on how well that hits, and it says so.
  const killMS = await button(page, `Really kill ${region}`).evaluate(async (kill) => {
    const spin = document.querySelector(".spin");
    await new Promise((stopped) =>
      new MutationObserver(() => spin.ariaDisabled === "false" && stopped()).observe(spin, { attributes: true }),
    );
    await new Promise((aimed) => setTimeout(aimed, 450));
    kill.click();
    return performance.now();
  });
  await page.waitForFunction((killMS) => self.steps.filter((s) => s.startTime > killMS).length >= 3, killMS);
  await button(page, /^Stop/).click();

  const steps = await page.evaluate("steps.map((s) => ({ sentMS: s.startTime, ackMS: s.startTime + s.duration }))");
  const [longest] = steps
    .map(({ sentMS, ackMS }, i) => ({ ackMS, waitMS: ackMS - sentMS, gapMS: ackMS - steps[i - 1]?.ackMS }))
    .filter(({ ackMS }) => ackMS > killMS)
    .sort((a, b) => b.gapMS - a.gapMS);
  const [gapMS, waitMS] = [Math.round(longest.gapMS), Math.round(longest.waitMS)];
  const leadMS = Math.round(steps.find(({ sentMS }) => sentMS > killMS).sentMS - killMS);
  return (
    `longest time between acknowledged spins over the kill of ${region}: ${gapMS} ms, ` +
    `of which ${gapMS - waitMS} ms are the page's own reels and pause and ${waitMS} ms the wait for the cluster; ` +
    `from the click on Kill to the next spin: ${leadMS} ms`
  );
}

test("play goes on when the player's region is killed", async (t) => {
  const [page, beganMS] = [await tab(t), Date.now()];
  const { wallet } = demo.players[0];
  const deposit = (amountMinor) =>
    operate("Deposit", { wallet, transactionId: crypto.randomUUID(), amountMinor, currency: "EUR" });
  // Only the wallet's home answers probes, so the kill takes the player's node and his shard's leader.
  await page.route(/(us-east|ap-south).*GetWallet/, (route) =>
    route.request().postDataJSON().stale ? route.abort() : route.continue(),
  );
  await page.goto(link);
  await sees(page, "Choose a game");
  await audit(page, "lobby");
  await page.getByRole("link", { name: "Harbor Lines" }).click();
  await spin(page, () => page.keyboard.press("Space"));
  assert.match(await page.locator("canvas").getAttribute("aria-label"), /^Reel 1: \w+, \w+, \w+\. Reel 2/);
  await ontoStream(page);
  await deposit(101);

  await page.evaluate(() => {
    self.times = [];
    const frame = (atMS) => self.times.push(atMS) < 300 && requestAnimationFrame(frame);
    requestAnimationFrame(frame);
  });
  const { node } = await spin(page);
  const frames = (await page.evaluate("times")).map((atMS, i, all) => atMS - all[i - 1]).slice(1);
  t.diagnostic(`${frames.filter((ms) => ms <= 20).length} of ${frames.length} frames within 20 ms`);

  const { region } = nodes.find(({ name }) => name === node);
  const [figure] = await Promise.all([
    killInAutoplay(page, region),
    page.waitForResponse("**/dev/kill/*").then(() => deposit(202)),
  ]);
  t.diagnostic(figure);
  assert.notEqual((await spin(page)).node, node);
  await ontoStream(page);
  const paidMS = Date.now();
  await deposit(303);

  await rows(page, "Payments").getByText("€3.03").waitFor();
  isUTC(await rows(page, "Payments").locator("td").first().innerText(), paidMS);
  assert.deepEqual(await rows(page, "Payments").locator(".figure").allInnerTexts(), ["€3.03", "€2.02", "€1.01"]);
  isUTC(await rows(page, "Failovers and slow spins").locator("td").first().innerText(), beganMS);
  const { sessions } = (await operate("GetWallet", { wallet })).wallet;
  assert.equal(
    await rows(page, "Your rounds").count(),
    Number(sessions.find(({ game }) => game === "harbor-lines").rounds),
  );
  await balanceIsLedgers(page, wallet);
  assert.match(await verifyNewest(page), /^Verified/);
  await audit(page, "slot");
  await page.getByRole("link", { name: "Lobby" }).click();
  await sees(page, "Choose a game");
  await audit(page, "lobby-killed");
  await page.getByRole("link", { name: "Harbor Lines" }).click();
  await button(page, `Start ${region}`).click();
  await button(page, `Kill ${region}`).waitFor();
});
