import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { mock, test } from "node:test";
import { buildSync } from "esbuild";
import { load } from "./load.js";

globalThis.location = { origin: "https://console.test" };

const euro = { currency: "EUR", exponent: 2 };

test("draws are those of the published vectors", async () => {
  const { Draws } = await load("verify/draws");
  const read = (algorithm) => readFileSync(`../gamelogic/testdata/draws-v${algorithm}.json`, "utf8");
  const parse = (text) => JSON.parse(text.replace(/("(?:round_id|step_nonce)": )(\d+)/g, '$1"$2"'));
  for (const v of [1, 2].map(read).flatMap(parse)) {
    const [seed, clientSeed, module] = [v.seed, v.client_seed, v.module].map((hex) => Buffer.from(hex, "hex"));
    const draws = await Draws.of({ seed, clientSeed, module, round: BigInt(v.round_id), nonce: BigInt(v.step_nonce) });
    assert.deepEqual(
      v.bounds.map((bound) => draws.draw(bound)),
      v.values,
    );
    assert.equal(await draws.digest(), v.draws_digest);
  }
});

test("a loss limit is named, with the stake that fits now or the time at which one does", async () => {
  const { describeLossLimit } = await load("play/advice");
  const [tomorrow, nextMonth] = [new Date(2030, 0, 11).getTime(), new Date(2030, 1, 1).getTime()];
  const daily = (value, used) => ({ kind: "daily_loss", value, used, resetsAtMs: BigInt(tomorrow) });
  const monthly = (value, used) => ({ kind: "monthly_loss", value, used, resetsAtMs: BigInt(nextMonth) });
  const game = { stakeMultipleMinor: 1n, modes: [{ name: "base", costX100: 100 }] };
  const rules = { modes: ["base"], betLevelsMinor: [10n, 100n, 200n] };
  for (const [limits, resumeAtMS, want] of [
    [[monthly(100n, 400n)], 0, /Monthly loss: your limit is 100\. .* on February 1, 2030.*stake of 100 or less\.$/],
    [[monthly(300n, 400n)], nextMonth, /again on Feb 1, 2030.* Monthly loss: your limit is 300\.$/],
    [[daily(100n, 100n), monthly(150n, 100n)], 0, /Daily loss: .* on January 11, 2030.*stake of 10 or less\.$/],
    [[daily(150n, 0n)], 0, /Daily loss: your limit is 150\. You have 150 left .* of 100 or less is within it\.$/],
    [[daily(5n, 0n)], 0, /Daily loss: your limit is 5\. You have 5 left of that limit\.$/],
  ]) {
    const failure = { effect: "not_applied", code: "loss_limit", limit: limits[0].kind, resumeAtMS };
    assert.match(describeLossLimit(failure, { game, session: { limits, rules } }, 200n, String), want);
  }
});

test("a return up to the cost is not celebrated", async () => {
  const { money } = await load("common/format");
  const { outcomeOf } = await load("play/outcome");
  assert.deepEqual(
    [0n, 4n, 10n, 11n].map((roundWinMinor) => outcomeOf({ roundWinMinor }, 10n, (minor) => money(minor, euro))),
    [
      { won: false, text: "No win" },
      { won: false, text: "0.04 EUR of 0.10 EUR returned" },
      { won: false, text: "0.10 EUR of 0.10 EUR returned" },
      { won: true, text: "Won 0.11 EUR" },
    ],
  );
});

test("a carried minor unit is not celebrated", async () => {
  const { money } = await load("common/format");
  const { outcomeOf } = await load("play/outcome");
  const tenth = 879_955_876_800_000n;
  const played = { roundWinMinor: 13n, carriedMinor: 1n, roundWinFraction: tenth };
  assert.deepEqual(
    outcomeOf(played, { fractions: 125n * tenth }, (minor) => money(minor, euro)),
    { won: false, text: "0.121 EUR of 0.125 EUR returned" },
  );
});

test("a round keeps its own cost and session", async () => {
  const { PlayState } = await load("play/state");
  const seat = new PlayState({ changes: () => [] }, { walletSeq: 0n });
  const shown = [];
  const step = (round, costMinor) => {
    const value = { round, costMinor, roundWinMinor: 0n, position: {} };
    const session = { id: "s", play: () => ({ effect: "applied", value }) };
    return seat.step(session, {}, 10n, (_, roundCostMinor) => {
      shown.push(roundCostMinor);
      session.id = "opened while the reels turned";
    });
  };
  await step("begun before a reload", 0n);
  await step("dearer than the lobby said", 20n);
  await step("dearer than the lobby said", 0n);
  assert.deepEqual(shown, [10n, 20n, 20n]);
  assert.equal(String(seat.rounds.map((round) => [round.costMinor, round.sessionID])), "20,s,10,s");
});

test("amounts keep every digit", async () => {
  const { amount } = await load("common/format");
  assert.deepEqual(
    [amount("-5", euro), amount(2n ** 63n - 1n, euro), amount("7", { exponent: 0 })],
    ["−0.05", "92,233,720,368,547,758.07", "7"],
  );
});

test("a presentation may be anything", async () => {
  const { readPresentation } = await load("screen/presentation");
  const read = (text) => readPresentation("harbor-lines", Buffer.from(text)).screens;
  for (const text of ["", "null", "7", '{"grid":7,"lines":[null],"falls":[null]}', '{"grid":[[]]}'])
    assert.deepEqual(read(text), []);
  assert.equal(
    String(read('{"grid":[["a"],["b","a"],["b","b","a"]],"lines":[{"line":4,"count":3}]}')[0].wins[0].cells),
    "0,0,1,1,2,2",
  );
});

test("rates and quantiles survive a node's restart", async () => {
  const { rates, quantileMS, total } = await load("console/metrics");
  const at = (timeMs, ...counts) => [
    {
      node: "a",
      timeMs,
      metrics: [{ name: "edgereel_h", labels: {}, value: counts[1], boundsX1000000: [1000, 2000], counts }],
    },
  ];
  assert.equal(quantileMS(rates(at(0, 50, 50), at(2000, 50, 60), "h"), 0.5), 1.5);
  assert.equal(total(rates(at(0, 50, 50), at(2000, 4, 4), "h")), 2);
});

/** Opens a page of the console on nodes named by letters. answer gives undefined for a silent node. */
async function open(t, page, names, answer, roles = ["auditor"]) {
  const [{ text }] = buildSync({
    stdin: {
      contents: `export * from "./src/console/${page.toLowerCase()}"; export * from "./src/console/api"; export * from "./test/hooks"`,
      resolveDir: ".",
    },
    alias: { "preact/hooks": "./test/hooks.js" },
    loader: { ".css": "empty" },
    bundle: true,
    globalName: "made",
    write: false,
  }).outputFiles;
  const made = new Function(`${text}; return made`)();
  t.mock.timers.enable({ apis: ["setTimeout"] });
  t.mock.method(globalThis, "fetch", async (url) => {
    const body = await answer(url[0], url.split("/").at(-1));
    return { ok: !body.message, json: async () => body };
  });
  const nodes = [...names].map((name) => ({ name, region: name, url: name }));
  const api = new made.Api({ nodes }, `.${btoa(JSON.stringify({ roles }))}`);
  return async () => {
    made.draw(made[page], { api, route: { query: {} } });
    await new Promise(setImmediate);
    return made.draw(made[page], { api, route: { query: {} } });
  };
}

const verdict = (voters, needed = "", cutOff = "") => ({
  voters: [...voters].map((node) => ({ node, problem: node === cutOff ? "cut off" : "" })),
  neededNodes: [...needed],
  neededRegions: [...needed],
});

/** What nodes answer. Each shard is its voters' letters; the first that is alive leads. */
function cluster({
  names = "abc",
  shards = ["abc"],
  sheet = '{"modes":[{"name":"m","sd":"3"}]}',
  silent = "",
  dead = "",
  untold,
  nextGame,
  tally,
  shardIds = shards.map((_, i) => i + 1),
  moves = [],
  backup = {},
  registry = { health: verdict("") },
  replica = () => ({}),
}) {
  const all = shards.map((letters, i) => ({
    shard: i + 1,
    voters: [...letters],
    leader: [...letters].find((n) => !dead.includes(n)),
    health: verdict(letters, letters.length < 3 ? letters : ""),
  }));
  const members = [...names].map((node) => ({
    node,
    region: node,
    state: dead.includes(node) ? "dead" : "alive",
    roles: [String(shards).includes(node) ? "voter" : "edge"],
    leads: all.filter((s) => s.leader === node).map((s) => s.shard),
  }));
  const head = {
    term: "2",
    appliedIndex: "9",
    shardSeq: "9",
    lag: "0",
    shardHash: "h",
    sums: [],
    wallets: "1",
    openRounds: "0",
  };
  const tallies = [
    { version: "1", mode: "m", rounds: "10000", incidents: "0", returnX1000000: "9600000000", ...tally },
  ];
  const release = {
    version: "1",
    state: "live",
    module: "",
    parSheet: sheet,
    history: [],
    modes: [{ name: "m", rtp: "0.96" }],
  };
  const answer = (node, procedure) => {
    if ((silent + dead).includes(node)) return undefined;
    if (procedure === "ListReleases") return { releases: [release], nextGame };
    if (procedure === "GetBlob") return { data: btoa(sheet), size: String(sheet.length) };
    if (procedure === "GetPlacement") return { moves, movesDone: moves.length > 0 ? 1 : 0 };
    if (procedure === "GetBackup") return backup;
    if (procedure === "HashAt") return { shardHash: replica(node).earlierHash };
    if (procedure === "GetRelease")
      return { shards: all.filter((s) => s.leader && s.shard !== untold).map(({ shard }) => ({ shard, tallies })) };
    const own = all.filter((s) => s.voters.includes(node)).map((s) => ({ ...head, ...s, ...replica(node, s.shard) }));
    return { node, region: node, members, shardIds, registry, shards: own, areas: [], directories: [] };
  };
  return [names, answer];
}

const [two, apart] = [{ shards: ["abc", "bca"] }, { names: "abcdef", shards: ["abc", "def"] }];
const offBy = (sumMinor) => ({ sums: [{ currency: "EUR", sumMinor }] });
const ahead = (earlierHash) => ({ replica: (n) => n === "c" && { shardSeq: "10", shardHash: "i", earlierHash } });
// 10,000 rounds with a deviation of 3 have the band 96 % ± 9.87 %.
const returned = (percent, rounds = 10_000) => ({
  tally: { rounds: String(rounds), returnX1000000: String(Math.round(percent * rounds * 1e4)) },
});
for (const [page, when, setup, tone, text = /./] of [
  ...["Regions", "Money", "Games"].flatMap((page) => [
    [page, "all answer", apart, "good"],
    [page, "an edge node is dead", { names: "abcde", dead: "e" }, "good"],
    [page, "all keepers of a shard are dead", { ...apart, dead: "def" }, "held"],
  ]),
  ["Regions", "all keepers of a shard are silent", { ...apart, silent: "def" }, "held", /1 of 2 shards have a leader/],
  ["Money", "only the list of shards names one", { shardIds: [1, 2] }, "held", /Shard 2 is missing/],
  [
    "Regions",
    "shards are moving under load",
    {
      ...two,
      replica: (_, shard) => ({ load: { operationsPerSecond: 700 * shard, wallets: "5", journalBytes: "0" } }),
      moves: [1, 2].map((shard) => ({ shard, from: "a", to: "d", createOn: [] })),
    },
    "good",
    /1 of 2 moves done.*shard 2from a to d.*1,4002,100/,
  ],
  ["Regions", "the leader gives no verdict", { replica: () => ({ health: undefined }) }, "held", /No leader reports/],
  [
    "Regions",
    "a voter responds to the browser but not to its leader",
    { replica: (n) => ({ health: verdict("abc", "ab", "c"), appliedIndex: n === "c" ? "2" : "779" }) },
    "held",
    /failed: a or b.*c is unhealthy in 1 shard: cut off.*upnoa.*upnob.*upyesc.*777Round-trip/,
  ],
  ["Regions", "it is behind its backup", { backup: { behind: "shard 1" } }, "act", /behind its own backup: shard 1/],
  ["Regions", "it was replaced", { backup: { replacedBy: "prod-2", behind: "x" } }, "act", /prod-2 has taken over/],
  ["Regions", "the registry needs a node", { registry: { health: verdict("abc", "a") } }, "held", /registry.*upnoa/],
  ["Regions", "the registry has no verdict", { registry: {} }, "held", /upunknowna/],
  ["Regions", "the leader has not noticed a silent voter", { silent: "c" }, "held", /upunknowna.*unknownRound-trip/],
  ["Regions", "two of three are silent", { silent: "bc" }, "held"],
  ["Regions", "two of three are dead", { dead: "bc" }, "act"],
  ["Regions", "there is one node", { names: "a", shards: ["a"] }, "held"],
  ["Regions", "a dead node is named leader", { dead: "a", replica: () => ({ leader: "a" }) }, "held", /0 of 1 shards/],
  ["Regions", "only an old term has a leader", { replica: (n) => n !== "a" && { term: "3", leader: "" } }, "held"],
  [
    "Regions",
    "one of five replicas differs",
    { names: "abcde", shards: ["abcde"], replica: (n) => n === "e" && { trouble: "differs" } },
    "act",
  ],
  ["Money", "one of three is dead", { dead: "c" }, "good", /sum to 0.*same chain/],
  ["Money", "a shard has only empty replicas", { ...two, replica: (_, s) => s === 2 && { shardSeq: "0" } }, "held"],
  [
    "Money",
    "the accounts of a shard do not sum to 0",
    { ...two, replica: (_, s) => offBy(s === 2 ? "-5" : "0") },
    "act",
    /ledger of shard 2 is inconsistent\. Run edgereel ledger verify.*1\[good\]0.*2\[act\]-5 minor EUR\[good\]3 equal/,
  ],
  ["Money", "one replica's sum is not 0", { replica: (n) => n === "c" && offBy("1") }, "act", /\[act\]1 minor EUR\[/],
  [
    "Money",
    "one replica has another chain",
    { replica: (n) => n === "c" && { shardHash: "x" } },
    "act",
    /ledger of shard 1 is inconsistent.*\[good\]0\[act\]diverged/,
  ],
  ["Money", "a replica is ahead on the same chain", ahead("h"), "good", /3 equal/],
  ["Money", "a replica is ahead on another chain", ahead("x"), "act", /\[act\]diverged/],
  [
    "Money",
    "the books are wrong and a shard is left out",
    { ...apart, dead: "def", replica: () => offBy("1") },
    "act",
    /inconsistent.*missing/,
  ],
  ["Games", "the return is just inside the band", returned(105.86), "good", /1 inside the band, 0 out.*\[good\]inside/],
  ...[105.88, 86.12].map((percent) => [
    "Games",
    `a return of ${percent} % is outside the band`,
    returned(percent),
    "held",
    new RegExp(`0 inside the band, 1 outside.*\\[held\\]outside96.00 %${percent} %± 9.87 %10,000`),
  ]),
  ["Games", "a studio's return is outside", { ...returned(50), roles: ["studio"] }, "held", /\[held\]outside/],
  ["Games", "rounds are too few to judge", returned(50, 9999), "none", /0 outside, 1 not evaluated.*too few rounds/],
  [
    "Games",
    "the return depends on the players' choices",
    { ...returned(70), sheet: '{"modes":[{"name":"m","sd":"3","rtp_worst":"0.6"}]}' },
    "none",
    /0 outside, 1 not evaluated.*depends on choices/,
  ],
  ["Games", "further games follow on another page", { nextGame: "z" }, "none"],
  ["Games", "a tally is missing", { ...two, untold: 2 }, "held", /^(?!.*\[good\])/],
  ["Games", "the token cannot list shards", { ...two, untold: 2, roles: ["studio"] }, "none", /^(?!.*\[good\])/],
]) {
  test(`${page} is ${tone} when ${when}`, async (t) => {
    const shown = await (await open(t, page, ...cluster(setup), setup.roles))();
    assert.equal(shown.match(/\[(\w+)\]/)[1], tone, shown);
    assert.match(shown, text);
  });
}

test("an expired token calls no node down", async (t) => {
  const read = await open(t, "Regions", "abc", () => ({ message: "not_applied: token_expired: too old" }));
  assert.match(await read(), /\[held\]too old(?!.*down)/);
});

test("a node's explanation is preferred to the silence of the others", async () => {
  const { Api } = await load("console/api");
  const nodes = [..."abc"].map((name) => ({ name, url: name }));
  const failure = async (replies) => {
    const fetch = mock.method(globalThis, "fetch", async (url) =>
      Response.json({ message: replies[url[0]] }, { status: 503 }),
    );
    const error = await new Api({ nodes }, "").any("OperatorService/GetWallet", {}).catch((error) => error);
    fetch.mock.restore();
    return error.message;
  };
  assert.equal(
    await failure({ a: "not_applied_retryable: unreachable: the shard has no leader now" }),
    "the shard has no leader now. It has probably lost its quorum, because b and c did not respond.",
  );
  assert.equal(await failure({ b: "not_applied_retryable: overloaded: it is busy" }), "it is busy");
  assert.equal(await failure({}), "This browser cannot reach any node.");
});

test("the node that served the console is asked first, until it is silent", async (t) => {
  const { Api } = await load("console/api");
  const nodes = ["https://other.test", location.origin].map((url) => ({ name: url, url }));
  let down;
  const fetch = t.mock.method(globalThis, "fetch", async (url) => {
    const { origin } = new URL(url);
    return origin === down ? Response.error() : Response.json({ origin });
  });
  const api = new Api({ nodes }, "");
  const ask = async () => (await api.any("RoundLinkService/GetLinkedRound", {})).origin;
  assert.equal(await ask(), location.origin);
  down = location.origin;
  assert.deepEqual([await ask(), await ask()], ["https://other.test", "https://other.test"]);
  assert.equal(fetch.mock.callCount(), 4);
});

test("an edge gets only the copy of an administrator's token", async (t) => {
  const { Api } = await load("console/api");
  const nodes = [
    { name: "edge", url: "https://edge.test", role: "edge" },
    { name: "unmarked", url: "https://unmarked.test" },
    { name: "voter", url: "https://voter.test", role: "voter" },
  ];
  const tokenWith = (claims) => `.${btoa(JSON.stringify(claims))}`;
  const admin = tokenWith({ roles: ["personal"], personal: { subject: "ann", roles: ["auditor", "admin"] } });
  let sent = [];
  let voterIsDown = false;
  t.mock.method(globalThis, "fetch", async (url, { headers }) => {
    const node = new URL(url).hostname.replace(".test", "");
    const bearer = headers.Authorization.replace("Bearer ", "");
    sent.push(`${node} ${url.split("/").at(-1)} ${bearer === "copy" ? "copy" : "original"}`);
    return node === "voter" && voterIsDown ? Response.error() : Response.json({ edgeToken: "copy" });
  });
  const sentBy = async (call) => {
    sent = [];
    await call().catch((error) => sent.push(error.message));
    return sent.toSorted();
  };
  const site = { nodes, servedBy: "voter" };
  const api = new Api(site, admin);
  const survey = (api) => sentBy(() => api.each("ClusterService/Status"));
  const statuses = ["edge Status copy", "unmarked Status copy", "voter Status original"];
  assert.deepEqual(await survey(api), statuses.toSpliced(2, 0, "voter Login original"));
  assert.deepEqual(await survey(api), statuses);
  assert.deepEqual(await sentBy(() => api.each("BackupService/GetBackup")), ["voter GetBackup original"]);
  for (const servedBy of ["edge", undefined])
    assert.match(String(await survey(new Api({ nodes, servedBy }, admin))), /^[^,]*(an edge served|an older release)/);
  const auditor = new Api({ nodes, servedBy: "edge" }, tokenWith({ roles: ["auditor"] }));
  assert.deepEqual(await survey(auditor), [
    "edge Status original",
    "unmarked Status original",
    "voter Status original",
  ]);

  voterIsDown = true;
  const failed = "This browser cannot reach any node.";
  assert.deepEqual(await sentBy(() => api.any("StudioService/MoveRelease", {})), [
    failed,
    "voter MoveRelease original",
  ]);
  assert.deepEqual(await survey(new Api(site, admin)), [failed, "voter Login original", "voter Status original"]);
});

test("the result of a change says no more than the node's response", async () => {
  const { describeBlock, describeCancellation, describeLift, describeSignOut } = await load("console/results");
  const block = { blockId: "k", selfExclusion: false, untilMs: "0" };
  const wallets = [{}];
  assert.match(describeBlock({ wallets, blocks: [block] }, "k"), /^The player is blocked with no end\./);
  assert.match(describeBlock({ wallets, blocks: [block] }, "lifted"), /no longer in force\. The player has 1 block/);
  assert.match(describeBlock({ wallets: [], blocks: [block] }, "k"), /^The id is blocked .*no wallet has it/);
  assert.equal(describeLift({ blocks: [] }, block), "The block is lifted. The player has no other block.");
  assert.equal(describeLift({ blocks: [block] }, block), "A block with this id is still in force.");
  assert.match(describeSignOut({ wallets }), /^The player is signed out/);
  assert.match(describeSignOut({ wallets: [] }), /^Nobody was signed out/);
  assert.equal(describeCancellation({ roundsCancelled: 3, repeat: false }), "Cancelled 3 free rounds.");
  assert.match(describeCancellation({ roundsCancelled: 3, repeat: true }), /^The grant had already been cancelled/);
});

test("a move says when it takes the game from brands that pin the release", async () => {
  const { movesOf } = await load("console/release-moves");
  const warned = (release) =>
    movesOf(release, [{ version: "1.0.0", replaced: true }], false)
      .moves.filter(({ effect }) => effect.includes("gets no new rounds"))
      .map(({ label }) => label);
  assert.deepEqual(warned({ state: "live", previousVersion: "1.0.0" }), ["Roll back"]);
  assert.deepEqual(warned({ state: "retired", replaced: true, pinned: true }), ["Retire"]);
  assert.deepEqual(warned({ state: "retired", replaced: true }), []);
});

test("a move names the other version that it changes", async () => {
  const { movesOf } = await load("console/release-moves");
  const effect = (label, release) =>
    movesOf({ revises: "", ...release }, [], false).moves.find((move) => move.label === label)?.effect;
  assert.match(effect("Promote", { state: "approved", liveVersion: "1.3.0" }), /^Version 1\.3\.0 will be retired\./);
  assert.match(
    effect("Roll back", { state: "live", previousVersion: "1.0.0", skippedVersion: "1.1.0" }),
    /^Version 1\.0\.0 becomes live again, because 1\.1\.0 has been retired\./,
  );
  assert.match(effect("Roll back", { state: "canary", liveVersion: "1.0.0" }), /its players get 1\.0\.0\./);
  assert.equal(effect("Roll back", { state: "live", previousVersion: "" }), undefined);
});

test("figures go while the next answer hangs", async (t) => {
  let [names, answer] = cluster({});
  const read = await open(t, "Games", names, (...call) => answer(...call));
  assert.match(await read(), /\[good\]/);
  answer = () => new Promise(() => {});
  t.mock.timers.tick(5000);
  t.mock.timers.tick(10_000);
  assert.match(await read(), /^(?!.*\[good\]).*Loading/);
});

test("a backup is as old as its oldest shard, by the node that knows most", async () => {
  const { backupRows } = await load("console/backup");
  const nowS = 1_900_000_000;
  const metric = (name, ageS, labels = {}) => ({
    name: `edgereel_backup_${name}_seconds`,
    labels,
    value: String(ageS === null ? 0 : nowS - ageS),
    boundsX1000000: [],
    counts: [],
  });
  const node = (shardAgesS, drillAgeS, passedAgeS) => ({
    timeMs: String(nowS * 1000),
    metrics: [
      ...shardAgesS.map((ageS, shard) => metric("restore_point", ageS, { shard })),
      metric("last_drill", drillAgeS),
      metric("last_passed_drill", passedAgeS),
    ],
  });
  const shown = (...nodes) => backupRows(nodes).map(({ tone, state, age }) => `${tone}: ${state}, ${age}`);
  assert.deepEqual(shown({ timeMs: "1", metrics: [] }), []);
  assert.deepEqual(shown(node([2, 4], 7200, 7200), node([null, 900], null, null)), [
    "good: current, 4 s",
    "good: recent, 2 h",
  ]);
  assert.deepEqual(shown(node([2, 600], 60, 7200)), ["act: stale, 10 min", "act: the last drill failed, 2 h"]);
  assert.deepEqual(shown(node([2, null], null, null)), ["act: none yet, –", "held: never run, –"]);
  assert.equal(shown(node([2], 300_000, 300_000))[1], "held: overdue, 3 days");
  const fenced = node([2], 60, 60);
  fenced.metrics.push({ ...metric("", 0), name: "edgereel_backup_cluster_replaced", value: "1" });
  assert.match(shown(fenced)[0], /^act: .*behind its backup/);
});

test("an action shows its token, and marks an unverified name", async () => {
  const { actedBy } = await load("console/actor");
  assert.equal(actedBy({ actor: "acme/ann", person: "bob", personVerified: true }), "token acme/ann, bob");
  assert.equal(actedBy({ actor: "acme", person: "" }), "token acme");
  assert.equal(actedBy({ person: "Ben" }), "Ben (unverified)"); // a record of v0.2.0 has no actor
});

test("CSV keeps text as text and amounts exact", async () => {
  const { toCSV, text, decimal } = await load("console/reports/columns");
  const columns = [text("Id", (r) => r.id), decimal("Amount", (r) => r.minor)];
  for (const [id, minor, exponent, line] of [
    ["=1+1", "-9007199254740993", 2, `"'=1+1",-90071992547409.93`],
    [' @a,"b"\n', "1000", 0, `"' @a,""b""\n",1000`],
    ["－1", "5", 3, `"'－1",0.005`],
    ["a-b", "0", 2, `"a-b",0.00`],
  ]) {
    assert.equal(toCSV(columns, [{ id, minor, exponent }]), `"Id","Amount"\r\n${line}\r\n`);
  }
  const shared = JSON.parse(readFileSync("../internal/csvtext/testdata/cells.json", "utf8"));
  for (const [id, want] of Object.entries(shared)) {
    assert.equal(toCSV(columns.slice(0, 1), [{ id }]), `"Id"\r\n"${want.replaceAll('"', '""')}"\r\n`);
  }
});

test("a console link carries any id, and no id is mistaken for a credential", async () => {
  const { parseRoute, walletLink } = await load("console/route");
  for (const player of ["a/b?c#d", "100%", "a&token=b", " 玩家+ "]) {
    const fragment = walletLink("w", { player }).slice(1);
    assert.deepEqual(parseRoute(fragment), { page: "support", view: "wallet", query: { id: "w", player } });
    assert.equal(new URLSearchParams(fragment).has("token"), false);
  }
});

test("the English file has the client's sentences", async () => {
  const { sentences } = await load("play/texts");
  assert.deepEqual(JSON.parse(readFileSync("languages/en.json")).errors, sentences());
});

test("each text comes from the first file that has it, with that file's plural rules", async (context) => {
  globalThis.document = { documentElement: { classList: { toggle() {} } } };
  context.after(() => delete globalThis.document);
  const { setLanguage, t, describeFailure } = await load("play/texts");
  setLanguage("ru-RU", [
    { language: "ru-RU", page: { spin: "a" }, errors: { too_fast: "b" } },
    { language: "ru", page: { spin: "c", ways: { few: "{count} d", other: "{count} e" } }, errors: { too_fast: "f" } },
  ]);
  const ways = [1, 22].map((count) => t("ways", { count }));
  assert.deepEqual([t("spin"), ...ways, t("minutes", { count: 21 })], ["a", "1 e", "22 d", "21 minutes"]);
  assert.equal(describeFailure({ effect: "not_applied", code: "too_fast" }), "b");
  assert.match(describeFailure({ effect: "not_applied", code: "time_limit" }), /^You have reached/);
  setLanguage("id-ID");
  assert.deepEqual([t("spin"), document.documentElement.lang], ["Putar", "id"]);
  setLanguage("ar", [{ language: "ar", page: { jackpotTier: "{tier} جائزة" } }]);
  assert.equal(t("jackpotTier", { tier: "Mini" }), "\u200f\u2068Mini\u2069 جائزة");
  assert.equal(t("won", { win: "5 €" }), "Won 5 €");
});

test("the console says which area is cut off, what needs each, and whose backup is behind", async () => {
  const { areasOf } = await load("console/areas");
  const { whyFenced } = await load("console/backup");
  const names = ["eu1", "eu2", "eu3", "us1", "us2", "us3"];
  const statuses = (cut) =>
    names.map((node) => {
      const area = node.slice(0, 2);
      const isHidden = (other) => cut && !other.startsWith(area);
      return {
        node,
        members: names.map((n) => {
          return { node: n, region: n, area: n.slice(0, 2), roles: ["voter"], state: isHidden(n) ? "dead" : "alive" };
        }),
        shards: [{ shard: area === "eu" ? 1 : 2, homeRegion: node, voters: names.filter((n) => n.startsWith(area)) }],
        registry: { voters: ["eu1", "eu2", "us1"], leader: isHidden("eu1") ? "" : "eu1", registrySeq: "1" },
        areas: [
          { area: "eu", shards: [1] },
          { area: "us", shards: [2] },
        ],
        directories: [
          { shards: [1, 2], brands: ["old"] },
          { shards: [2], brands: ["nova"] },
        ],
      };
    });
  const backup = (usPointMS, more) => {
    const groups = [900_000, usPointMS].map((ms, i) => ({ group: i + 1, restorePointMs: String(ms) }));
    return [{ configured: true, nowMs: "900000", groups, ...more }];
  };
  const shown = (...answers) =>
    areasOf(...answers).map((a) => `${a.area} ${a.state}, stops [${a.alsoStops}] ${a.brands}, ${a.backup[1]}`);
  assert.deepEqual(shown(statuses(false), backup(890_000)), [
    "eu connected, stops [0] old, current",
    "us connected, stops [] nova,old, current",
  ]);
  assert.deepEqual(shown(statuses(true), backup(300_000)), [
    "eu connected, stops [0] old, current",
    "us cut off, stops [] nova,old, stale (10 min)",
  ]);
  assert.equal(shown(statuses(true).slice(0, 3), [])[1], "us unreachable, stops [] nova,old, unknown");
  const alarming = (answers) => areasOf(answers, []).flatMap((a) => (a.alarming ? a.area : []));
  assert.deepEqual([statuses(false), statuses(true), statuses(true).slice(0, 3)].map(alarming), [[], ["us"], ["us"]]);

  const oneLeft = statuses(false).slice(0, 4);
  for (const member of oneLeft.flatMap((status) => status.members.slice(4))) member.state = "dead";
  assert.deepEqual([shown(oneLeft, [])[1], alarming(oneLeft)], ["us no quorum, stops [] nova,old, unknown", ["us"]]);

  const behind = backup(890_000, { behind: "shard 2 lacks entries", behindAreas: ["us"] });
  assert.deepEqual(
    areasOf(statuses(false), behind).map((a) => a.backup[1]),
    ["current", "ahead of the area"],
  );
  assert.match(whyFenced(behind), /^Area us refuses writes/);
  assert.match(whyFenced([...behind, { behind: "the registry lacks entries" }]), /^The cluster refuses writes/);
  assert.equal(whyFenced(backup(890_000)), "");
});
