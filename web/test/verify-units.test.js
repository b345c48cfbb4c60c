// The vectors are forgeries of real rounds, with the Go verifier's verdicts. audit/verify/fair_test.go writes them.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { load } from "./load.js";

const { replay } = await load("verify/replay");
const { balanceCheckOf } = await load("verify/balance");
const { drawJackpot, jackpotCheckOf } = await load("verify/jackpot");
const { commitmentOf } = await load("../../sdk/client/typescript/src/seed");

/** What a proof contradicts, but the page has nothing to compare with. */
const unknowable = [
  [/^(?!released|steps)\w+ 1\.(round|casinoRound)$/, "labels, which draw algorithm 2 does not use"],
  [/^seamless\w* 1\.balanceMinor$/, "the casino keeps the balance"],
  [/^(?!steps)\w+ 1\.carryFraction$/, "the page does not know the carry before a round, which is below one minor unit"],
  [/^declined 1\.(terms|balanceMinor)$/, "a declined claim looks like a miss, with another operation in between"],
  [/^seamless_shard_drop 1\.potMinor$/, "the page does not see the pot at which the claim was made"],
  [/\.walletSeq$/, "the wallet may have done something else in between"],
];

function stepOf(page, number) {
  const text = (name) => page[`${number}.${name}`];
  const big = (name) => BigInt(text(name));
  const all = (read, names) => Object.fromEntries(names.split(" ").map((name) => [name, read(name)]));
  const free = {
    grantId: text("grantId"),
    stakeMinor: big("freeStakeMinor"),
    ...all(big, "cappedMinor roundCappedMinor"),
  };
  return {
    bet: text("betMode")
      ? { mode: text("betMode"), stakeMinor: big("betStake"), grantId: text("betGrant") }
      : { action: Number(text("betAction")) },
    before: { walletSeq: big("knownSeq"), balanceMinor: big("knownBalance") },
    played: {
      ...all(big, "winMinor costMinor balanceMinor step roundWinMinor unitStake stakeMinor"),
      ...all(big, "roundWinFraction carriedMinor carryFraction"),
      ...all(text, "moduleDigest drawsDigest incident casinoRound"),
      round: `wallet-${text("round")}`,
      roundOpen: text("roundOpen") === "true",
      nextActions: Number(text("nextActions")),
      presentation: Buffer.from(text("presentation"), "hex"),
      position: { walletSeq: big("walletSeq") },
      jackpotTerms: Buffer.from(text("terms"), "hex"),
      jackpotPotMinor: big("potMinor"),
      jackpot: big("prizeMinor") ? { ...all(text, "pool tier"), prizeMinor: big("prizeMinor") } : undefined,
      freeRound: Object.values(free).some(Boolean) ? free : undefined,
    },
  };
}

/** Returns "" if the page would call the round verified. */
async function problemOf(page) {
  const { game, seed, clientSeed, commitment } = page;
  if (!seed || (await commitmentOf(seed)) !== commitment) return "the seed";
  const numbers = Object.keys(page).flatMap((name) => (name.endsWith(".betStep") && page[name] ? [page[name]] : []));
  const steps = numbers.sort((a, b) => a - b).map((number) => stepOf(page, number));
  if ((await jackpotCheckOf(seed, clientSeed, steps)) === "differs") return "the jackpot";
  return replay({ game, wasm: readFileSync(`../games/${game}/${game}.wasm`), seed, clientSeed, steps }).catch(String);
}

test("the page accepts the rounds that the Go verifier accepts, and no others", async () => {
  const lines = readFileSync("../audit/verify/testdata/proofs/vectors.jsonl", "utf8").trim().split("\n");
  const [honest, wrong] = [{}, []];
  for (const { sample, change, verdict, page } of lines.map((line) => JSON.parse(line))) {
    honest[sample] ??= page;
    const problem = await problemOf({ ...honest[sample], ...page });
    const excused = Object.keys(page).every((name) =>
      unknowable.some(([pattern]) => pattern.test(`${sample} ${name}`)),
    );
    if (["fair", "consistent"].includes(verdict) ? problem : !problem && !excused)
      wrong.push(`${sample}, ${change}: ${verdict}, but the page finds ${problem || "nothing"}`);
  }
  assert.deepEqual(wrong, []);
  assert.ok(lines.length > 300);
});

test("draws digests that were withheld are looked up and compared", async () => {
  const { withDigests } = await load("play/verify");
  const lines = readFileSync("../audit/verify/testdata/proofs/vectors.jsonl", "utf8").trim().split("\n");
  const { page } = lines.map((line) => JSON.parse(line)).find(({ sample }) => sample === "steps");
  const numbers = Object.keys(page).flatMap((name) => (name.endsWith(".betStep") && page[name] ? [page[name]] : []));
  const full = numbers.sort((a, b) => a - b).map((number) => stepOf(page, number));
  const seen = full.map((s) => (s.played.roundOpen ? { ...s, played: { ...s.played, drawsDigest: "" } } : s));
  const verdictWith = async (lookUp) => {
    const steps = await withDigests({ lookUp }, "earlier", seen);
    return replay({ ...page, wasm: readFileSync(`../games/${page.game}/${page.game}.wasm`), steps }).catch(String);
  };
  const honest = (step, { session }) => {
    assert.equal(session, "earlier");
    return { effect: "applied", value: full.find(({ played }) => played.step === step).played };
  };
  assert.equal(await verdictWith(honest), "");
  assert.match(await verdictWith(() => ({ effect: "applied", value: { drawsDigest: "00" } })), /differs in its draws/);
  assert.match(await verdictWith(() => ({ effect: "not_applied" })), /has not returned the draws digest of step 1/);
});

test("a withheld win never counts as a matching balance", () => {
  const check = (before, walletSeq, balanceMinor) =>
    balanceCheckOf({ before, played: { position: { walletSeq }, balanceMinor, costMinor: 0n, roundWinMinor: 50n } });
  const funded = { walletSeq: 1n, balanceMinor: 100n };
  assert.equal(check(funded, 2n, 150n), "matches");
  assert.equal(check(funded, 3n, 150n), "matches");
  assert.equal(check(funded, 2n, 100n), "differs");
  assert.equal(check(funded, 3n, 100n), "unexplained");
  assert.equal(check({ walletSeq: 1n, balanceMinor: 0n }, 2n, 0n), "unexplained");
  assert.equal(check(undefined, 2n, 100n), "casino");
});

test("the guide's jackpot draw hits, so a response without the prize differs", async () => {
  const example = readFileSync("../docs/reference/proofs.md", "utf8").split("## The jackpot draw")[1].split("```")[1];
  const v = Object.fromEntries(example.split("\n").map((line) => line.split(/ {2,}/)));
  const seeds = [v["server seed"], v["client seed"]];
  const played = { step: BigInt(v.step), costMinor: BigInt(v.cost), jackpotTerms: Buffer.from(v.terms, "hex") };
  const { value, roll, tier } = await drawJackpot(...seeds, played.step, played.costMinor, played.jackpotTerms);
  assert.deepEqual([value, roll, tier.name], [BigInt(v.value), BigInt(v.roll), v.tier]);
  assert.equal(await jackpotCheckOf(...seeds, [{ bet: {}, played }]), "differs");
});

test("a newer draw algorithm is neither passed nor accused", async () => {
  const { verify } = await load("play/verify");
  const verdictIf = (matches) => {
    const reveals = [{ session: "s", seed: "4552445241575303".padEnd(64, "0"), clientSeed: "luck", matches }];
    return verify({}, { session: { reveals }, sessionID: "s", steps: [] });
  };
  const { tone, text } = await verdictIf(true);
  assert.equal(tone, "none");
  assert.match(text, /too old to judge/);
  assert.equal((await verdictIf(false)).tone, "act");
});
