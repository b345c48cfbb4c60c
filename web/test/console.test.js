import assert from "node:assert/strict";
import { test } from "node:test";
import {
  audit,
  button,
  cells,
  demo,
  go,
  hash,
  isUTC,
  nodes,
  operate,
  origin,
  rows,
  search,
  sees,
  signIn,
  tab,
} from "./browser.js";

const evidence = {
  Regions: /3 of 3 shards have a leader/,
  Operations: /they have settled/,
  Games: /^[1-9][\d,]* rounds so far/,
  Money: /3 shards sum to 0.*same chain/,
};

test("a node's console needs a token, and shows what its roles allow", async (t) => {
  const page = await tab(t);
  await page.goto(new URL("/console", nodes[0].streamURL).href);
  await signIn(page, demo.players[0].token);
  await sees(page, "Not signed in: the token has no role");
  await audit(page, "login");
  await signIn(page, process.env.EDGEREEL_AUDITOR_TOKEN);
  await sees(page, /3 of 3 nodes are up.*keeps its quorum/);
  assert.equal(await page.locator(".kill").count(), 0);
  await go(page, "Money");
  await sees(page, "3 equal");
  await sees(page, "Wallets need a token with the role operator");
});

test("an administrator's token reaches no edge", async (t) => {
  const page = await tab(t);
  const site = await (await fetch(`${origin}/nodes.json`)).json();
  site.nodes.unshift({ name: "edge-1", region: "sa-east", url: `${origin}/edge`, role: "edge" });
  await page.route("**/nodes.json", (route) => route.fulfill({ json: site }));
  const received = [];
  await page.route("**/edge/**", (route) => {
    received.push(route.request().headers().authorization.replace("Bearer ", ""));
    return route.abort();
  });
  await Promise.all([page.waitForEvent("requestfailed"), page.goto(`${origin}/console${hash}`)]);
  await sees(page, /3 of 3 shards have a leader/);
  await button(page, "Sign out").click();
  assert.equal(new Set(received).size, 1);
  await assert.rejects(operate("ClusterService/Status", {}, received[0]), /token_wrong_audience/);

  site.servedBy = "edge";
  await page.reload();
  await sees(page, "An edge serves this page");
  await signIn(page, `${demo.token}.`);
  await sees(page, "Not signed in: that is not a token.");
  await signIn(page, demo.token);
  await sees(page, `Open the console at a voter, such as ${nodes[0].url}/console`);
  await audit(page, "login-at-edge");
  assert.equal(new Set(received).size, 1);
});

test("dev gives nothing away without its key", async () => {
  for (const path of ["demo", `kill/${nodes[0].name}`])
    assert.equal((await fetch(`${origin}/dev/${path}`, { method: "POST" })).status, 403);
});

test("a ledger entry has its time in UTC", async (t) => {
  const page = await tab(t, { locale: "en-US" });
  const [{ wallet }, transactionId, paidMS] = [demo.players[2], crypto.randomUUID(), Date.now()];
  await operate("Deposit", { wallet, transactionId, amountMinor: 1, currency: "EUR" });
  await page.goto(`${origin}/console${hash}`);
  await go(page, "Money");
  await go(page, demo.players[2].player);
  const entry = rows(page, "Ledger entries").filter({ hasText: transactionId });
  isUTC(await entry.getByText(/\d:\d\d/).innerText(), paidMS);
  assert.equal(await page.evaluate("new Date().getTimezoneOffset()"), -330);
});

test("Operations fills its tables from what real nodes tell", async (t) => {
  const page = await tab(t);
  await assert.rejects(operate("GetWallet", { wallet: "0".repeat(32) }), /unknown_wallet/);
  await page.goto(`${origin}/console${hash}`);
  await go(page, "Operations");
  await sees(page, "3 of 3 nodes responded");
  const [stages, disks, refusals, events] = await Promise.all(
    ["Latency by stage", "Disks", "Errors", "Events"].map((name) => cells(page, name)),
  );
  const names = nodes.map(({ name }) => name);
  assert.equal(stages.filter(([, p50, p99]) => Number(p50) <= Number(p99)).length, 3, String(stages));
  assert.deepEqual(
    disks.filter(([, freeGiB]) => Number(freeGiB) > 0).map(([node]) => node),
    names,
  );
  assert.match(
    (await cells(page, "Backup")).join("\n"),
    /^Last backup,[a-z ]+,\d+ s,20.*\nLast passed drill,never run/,
  );
  assert.match(refusals.join("\n"), /^not_applied,unknown_wallet,[1-9]/m);
  assert.ok(
    events.some(([, , node, about]) => names.includes(node) && /shard \d/.test(about)),
    events.join("\n"),
  );
});

/** What node i tells at its nth answer. Answers are 2 s apart, and each adds 10 steps and 100 commits. */
function telemetry(i, n) {
  const metric = (name, value, labels = {}) => ({
    name: `edgereel_${name}`,
    labels,
    value,
    boundsX1000000: [],
    counts: [],
  });
  const histogram = (name, boundsX1000000, counts) => ({ ...metric(name, counts.at(-1)), boundsX1000000, counts });
  const timeMs = Date.UTC(2030, 0, 2, 13, 0, 0);
  return {
    node: nodes[i].name,
    timeMs: timeMs + 2000 * n,
    metrics: [
      metric("steps_total", 10 * n),
      histogram("evaluate_seconds", [1000, 2000], [50, 100]),
      histogram("fsync_seconds", [1000, 2000], [0, 0]),
      histogram("commit_seconds", [10_000, 20_000], [0, 100 * n]),
      metric("disk_free_bytes", (i + 1.5) * 2 ** 30),
      ...["1", "2"].map((shard) => metric("journal_bytes", (i + 1) * 2 ** 20, { shard })),
      metric("refusals_total", 400, { effect: "not_applied", code: "insufficient_funds" }),
      metric("refusals_total", 0, { effect: "not_applied", code: "bad_stake" }),
      metric("refusals_total", i, { effect: "unknown", code: "timeout" }),
    ],
    events: [{ timeMs: timeMs + 1000 * i, level: i === 1 ? "WARN" : "INFO", message: `event ${i}`, about: "shard 2" }],
    spans: [],
  };
}

test("Operations adds the nodes' figures up, and each chart has its table", async (t) => {
  const [page, beganMS] = [await tab(t), Date.now()];
  for (const [i, { url }] of nodes.entries()) {
    let n = 0;
    await page.route(`${url}/*/GetTelemetry`, (route) => route.fulfill({ json: telemetry(i, ++n) }));
  }
  await page.goto(`${origin}/console${hash}`);
  await go(page, "Operations");
  await sees(page, "Errors: 1,200 not applied, 0 retryable, 3 unknown");
  const [a, b, c] = nodes.map(({ name }) => name);
  assert.deepEqual(await cells(page, "Latency by stage"), [
    ["Game module", "1.00", "1.98"],
    ["Disk sync", "–", "–"],
    ["Quorum commit", "15.00", "19.90"],
  ]);
  assert.deepEqual(await cells(page, "Disks"), [
    [a, "1.5", "2.0"],
    [b, "2.5", "4.0"],
    [c, "3.5", "6.0"],
  ]);
  assert.deepEqual(await cells(page, "Errors"), [
    ["not_applied", "insufficient_funds", "1,200"],
    ["unknown", "timeout", "3"],
  ]);
  assert.deepEqual(await cells(page, "Events"), [
    ["2030-01-02 13:00:02", "event 2", c, "shard 2"],
    ["2030-01-02 13:00:01", "event 1", b, "shard 2"],
    ["2030-01-02 13:00:00", "event 0", a, "shard 2"],
  ]);
  assert.deepEqual(await rows(page, "Events").locator(".held").allInnerTexts(), ["event 1"]);

  const charts = { "Steps per second": "15", "Commit latency p99 (ms)": "19.9" };
  assert.equal(await page.locator(".chart").count(), Object.keys(charts).length);
  for (const [title, figure] of Object.entries(charts)) {
    await page.getByRole("img", { name: title }).locator("+ details summary").click();
    const [[time, newest]] = await cells(page, title);
    isUTC(time, beganMS);
    assert.equal(newest, figure);
    await sees(page, `${title}: ${figure}`);
  }
  await page.unrouteAll({ behavior: "ignoreErrors" });
});

test("50 nodes stay usable", async (t) => {
  // The answer of one real node comes back under fifty names.
  const many = Array.from({ length: 50 }, (_, i) => ({
    name: `node-${i}`,
    region: `region-${i % 10}`,
    url: `${origin}/many/${i}`,
    role: "voter",
  }));
  const members = many.map(({ name, region }, i) => ({
    node: name,
    region,
    state: "alive",
    leads: [],
    roundTripUs: 4000 * i,
  }));
  const page = await tab(t);
  let real;
  const site = { dev: true, cluster: "large", servedBy: "voter", nodes: many };
  await page.route("**/nodes.json", (route) => route.fulfill({ json: site }));
  let silent;
  await page.route("**/many/**", async (route) => {
    if (route.request().url().includes(`/many/${silent}/`)) return route.abort();
    if (route.request().url().endsWith("/GetPlacement")) {
      const response = await route.fetch({ url: `${nodes[0].url}/edgereel.v1.PlacementService/GetPlacement` });
      return route.fulfill({ json: await response.json() });
    }
    real ??= route
      .fetch({ url: `${nodes[0].url}/edgereel.v1.ClusterService/Status` })
      .then((response) => response.json());
    const { name, region } = many[route.request().url().split("/")[4]];
    const shards = (await real).shards.map((shard) => ({
      ...shard,
      leader: "node-0",
      voters: ["node-0", "node-1", "node-2"],
    }));
    await route.fulfill({ json: { ...(await real), node: name, region, members, shards } });
  });
  await page.goto(`${origin}/console${hash}`);
  await sees(page, "50 of 50 nodes are up");
  t.diagnostic(`50 nodes shown after ${await page.evaluate("Math.round(performance.now())")} ms`);
  assert.equal(await rows(page, "Round trips").count(), 10);
  if (process.env.EDGEREEL_LONG) await audit(page, "fifty");
  silent = 42;
  await rows(page, "Nodes").first().getByText("node-42").waitFor();
  await page.unrouteAll({ behavior: "ignoreErrors" });
});

test("every page shows its evidence, also after a kill", async (t) => {
  const page = await tab(t);
  const visit = async (when) => {
    const took = [];
    const timed = async (name, click, text) => {
      const beganMS = performance.now();
      await click();
      await sees(page, text);
      took.push(`${name} ${Math.round(performance.now() - beganMS)} ms`);
    };
    for (const [name, text] of Object.entries(evidence)) {
      await timed(name, () => go(page, name), text);
      for (let n = 0; name === "Operations" && (await rows(page, "Traces").count()) === 0; n++) {
        assert.ok(n < 10_000, "no trace is shown");
        await operate("Deposit", {
          wallet: demo.players[2].wallet,
          transactionId: crypto.randomUUID(),
          amountMinor: 1,
          currency: "EUR",
        });
      }
      assert.equal(await page.locator(".act").count(), 0, "nobody has to act");
      await audit(page, `${name}-${when}`);
    }
    await timed("a player", () => search(page, demo.players[0].player), /^Reconciled/);
    assert.equal(await page.locator(".act").count(), 0, "nobody has to act");
    await timed("a round", () => rows(page, "Ledger entries").getByRole("link").first().click(), "Step 1");
    await page
      .getByRole("img", { name: /^Reel 1: / })
      .first()
      .waitFor();
    await timed("its replay", () => button(page, "Replay").click(), "with the same result");
    await audit(page, `Round-${when}`);
    await timed("Reports", () => go(page, "Reports"), "GGR by day, EUR");
    t.diagnostic(`${process.env.EDGEREEL_ROUNDS} rounds, ${when}, from click to evidence: ${took.join(", ")}`);
    await go(page, "Regions");
  };
  await page.goto(`${origin}/console${hash}`);
  await sees(page, /nodes are up/);
  t.diagnostic(`first live figure after ${await page.evaluate("Math.round(performance.now())")} ms`);
  await sees(page, "keeps its quorum");
  if (process.env.EDGEREEL_LONG) await visit("whole");
  await button(page, "Kill ap-south").click();
  await button(page, "Really kill ap-south").click();
  await sees(page, /2 of 3 nodes are up.*would lose quorum if another region failed/);
  await visit("killed");
  await button(page, "Start ap-south").click();
  await sees(page, "keeps its quorum");
});
