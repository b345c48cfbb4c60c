// The workload of TestLong_TypeScriptPlayersOutlastAFreeze, which serves the URL in EDGEREEL_CONTROL.
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect } from "node:http2";
import { json } from "node:stream/consumers";
import { setTimeout as pause } from "node:timers/promises";
import { createSecureContext } from "node:tls";
import { Player } from "@edgereel/client";
import { playUntilKnown } from "@edgereel/client/page";

const cluster = JSON.parse(readFileSync(process.env.EDGEREEL_CLUSTER));
const count = Number(process.env.EDGEREEL_TYPESCRIPT_PLAYERS || 300);
const nodes = cluster.nodes.map(({ node, region, api }) => ({ name: node, region, url: `https://${api}` }));
const secureContext = createSecureContext();
// One thread makes the handshakes of all players, so they arrive slowly.
const [pauseMS, arrivalMS, depositMinor] = [3000, 100, 100_000];

const phases = {};
let phase;

function begin(name) {
  phase = { steps: 0, attempts: 0, otherRequests: 0, connections: 0, longestMS: Array(count).fill(0) };
  phases[name] = phase;
}

/** Returns a fetch that keeps one HTTP/2 connection per node, like a browser. An abort resets only its own stream. */
function browserFetch() {
  const connections = new Map();
  return async (url, { method, headers, body, signal }) => {
    const { origin, pathname } = new URL(url);
    let connection = connections.get(origin);
    if (!connection || connection.closed || connection.destroyed) {
      connection = connect(origin, { secureContext }).on("error", () => {}); // its requests report the error
      connections.set(origin, connection);
      phase.connections++;
    }
    phase[pathname.endsWith("/Play") ? "attempts" : "otherRequests"]++;
    const stream = connection.request({ ":method": method, ":path": pathname, ...headers }, { signal }).end(body);
    stream.on("error", () => {}); // the client also aborts requests that have completed
    const [[response], value] = await Promise.all([once(stream, "response"), json(stream)]);
    return { ok: response[":status"] === 200, json: () => value };
  };
}

/** Makes an idempotent call as the operator, and retries it if the node is busy or times out. */
async function operate(procedure, request) {
  for (let tries = 0; ; tries++) {
    const response = await fetch(`${nodes[0].url}/edgereel.v1.OperatorService/${procedure}`, {
      method: "POST",
      headers: { "Content-Type": "application/json", Authorization: `Bearer ${cluster.operator_token}` },
      body: JSON.stringify(request),
    });
    const result = await response.json();
    if (response.ok) return result;
    assert.ok([429, 503, 504].includes(response.status) && tries < 20, result.message);
    await pause(100 * tries);
  }
}

async function control(path, body) {
  assert.ok((await fetch(process.env.EDGEREEL_CONTROL + path, { method: "POST", body })).ok, path);
}

function must(result) {
  assert.equal(result.effect, "applied", `${result.code}: ${result.message}`);
  return result.value;
}

const players = [];
for (let i = 0; i < count; i++) {
  const [player, currency, homeRegion] = [`player-${i}`, "EUR", nodes[i % nodes.length].region];
  const { wallet } = (await operate("OpenWallet", { player, currency, homeRegion })).wallet;
  await operate("Deposit", { wallet, transactionId: player, amountMinor: depositMinor, currency });
  const { token } = await operate("IssuePlayerToken", { player, wallet, ttlSeconds: 3600 });
  const client = new Player({ nodes, wallet, token, fetch: browserFetch() });
  players.push({ client, rounds: 0n, balanceMinor: BigInt(depositMinor) });
}

let stopped = false;
async function play(player, i) {
  await pause(i * arrivalMS);
  const session = must(await player.client.sit("harbor-lines"));
  await pause(Math.random() * pauseMS);
  while (!stopped) {
    const beganMS = performance.now();
    const { winMinor, costMinor } = must(await playUntilKnown(session, { mode: "base", stakeMinor: 10n }));
    phase.steps++;
    phase.longestMS[i] = Math.max(phase.longestMS[i], Math.round(performance.now() - beganMS));
    player.balanceMinor += winMinor - costMinor;
    if (++player.rounds === player.goal) player.onGoal();
    await pause(pauseMS);
  }
}

/** Waits until every player has played so many more rounds. */
const rounds = (more) =>
  Promise.all(players.map((p) => new Promise((onGoal) => Object.assign(p, { goal: p.rounds + more, onGoal }))));

begin("arrival");
const playing = Promise.all(players.map(play));
await rounds(1n);
begin("before");
await rounds(5n);
const playersAt = ({ name }) => players.filter(({ client }) => client.node === name).length;
const [busiest] = nodes.toSorted((a, b) => playersAt(b) - playersAt(a));
const affected = playersAt(busiest);
begin("frozen");
await control(`/freeze?node=${busiest.name}`);
await rounds(8n);
// The thawed node receives the attempts that the players abandoned, and must not charge them again.
begin("thawed");
await control(`/thaw?node=${busiest.name}`);
await rounds(3n);
stopped = true;
await playing;

begin("audit");
for (const player of players) {
  const { balanceMinor, sessions } = must(await player.client.wallet());
  assert.deepEqual([balanceMinor, sessions[0].rounds], [player.balanceMinor, player.rounds]);
}
await control("/report", JSON.stringify({ players: count, affected, phases }));
process.exit();
