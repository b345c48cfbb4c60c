// Replays a round by running the game's module with the revealed seed.

import type { Bet, PlayResponse } from "@edgereel/client";
import { fractionsOf, fractionsPerMinor, roundWinOf, scaleAmount } from "@edgereel/client/page";
import { bytesToHex, equalBytes, hexToBytes } from "@noble/ciphers/utils.js";
import { balanceCheckOf } from "./balance";
import { Draws, sha256 } from "./draws";
import { wasi } from "./wasi";

export interface Step {
  bet: Bet;
  played: PlayResponse;
  /** The wallet as the page knew it before it sent the step, unless the casino keeps the balance. */
  before?: { walletSeq: bigint; balanceMinor: bigint } | undefined;
}

export interface Job {
  game: string;
  wasm: Uint8Array;
  seed: string;
  clientSeed: string;
  steps: Step[];
}

interface Manifest {
  id: string;
  unit_stake?: number;
  modes: { id: number; name: string; cost_x100: number }[];
  actions: { id: number }[];
}

interface Guest {
  memory: WebAssembly.Memory;
  _initialize?(): void;
  edgereel_io(): number;
  edgereel_manifest(): number;
  edgereel_play(length: number): number;
}

const outputAt = 16_384;
const headBytes = 32;

/**
 * Returns the first difference between the replay and the node's responses, or "" if they match. It throws if
 * the round cannot be replayed.
 */
export async function replay({ game, wasm, seed, clientSeed, steps }: Job): Promise<string> {
  const digest = await sha256(wasm);
  const first = steps[0]?.played;
  if (first?.moduleDigest !== bytesToHex(digest)) throw new Error("the module is not the one that was played");
  const module = await WebAssembly.compile(Uint8Array.from(wasm));
  const manifest = manifestOf(await instantiate(module, digest));
  const opening = steps[0]?.bet;
  if (!opening || "action" in opening) throw new Error("this page did not see the round begin");
  if (manifest.id !== game) return "the module belongs to another game";
  const mode = manifest.modes.find(({ name }) => name === opening.mode);
  if (!mode) return "the module has no such mode";
  const scale = { unitStake: BigInt(manifest.unit_stake ?? 0), stakeMinor: opening.stakeMinor };
  const moduleStake = scale.unitStake || scale.stakeMinor;

  let state: Uint8Array = new Uint8Array();
  let wonUnits = 0n;
  for (const [i, { bet, played, before }] of steps.entries()) {
    const previous = steps[i - 1]?.played;
    if (played.incident) throw new Error("the game failed in this round");
    if (previous && played.step - 1n !== previous.step) throw new Error("this page did not see every step");
    const round = BigInt(played.round.split("-")[1] ?? "");
    const draws = await Draws.of({ seed: hexToBytes(seed), clientSeed, module: digest, round, nonce: played.step });
    const { action, choice = 0 } = "action" in bet ? bet : { action: manifest.actions[0]?.id ?? 0 };
    const out = play(await instantiate(module, digest, draws), [action, mode.id, choice], moduleStake, state);
    if (!out) return `the module rejected step ${i + 1}`;
    wonUnits += out.winUnits;
    const same = {
      draws: isWithheld(played) || (await draws.digest()) === played.drawsDigest,
      stake: played.unitStake === scale.unitStake && played.stakeMinor === (scale.unitStake && scale.stakeMinor),
      cost: charged(played, previous, i === 0 ? (fractionsOf(scale.stakeMinor) * BigInt(mode.cost_x100)) / 100n : 0n),
      win: paid(
        played,
        previous,
        fractionsOf(scaleAmount(wonUnits, scale)) + fractionsOf(played.jackpot?.prizeMinor ?? 0n),
      ),
      screen: equalBytes(out.presentation, played.presentation),
      offer: out.nextActions === played.nextActions && out.closed !== played.roundOpen,
      round: played.round === first.round && played.casinoRound === first.casinoRound,
      module: played.moduleDigest === first.moduleDigest,
      grant: (played.freeRound?.grantId ?? "") === (opening.grantId ?? "") && !(played.freeRound && played.costMinor),
      balance: balanceCheckOf({ bet, played, before }) !== "differs",
    };
    const [other] = Object.entries(same).find(([, equal]) => !equal) ?? [];
    if (other) return `step ${i + 1} differs in its ${other}`;
    state = out.state;
  }
  if (steps.at(-1)?.played.roundOpen) throw new Error("this page did not see the round end");
  const withheld = steps.findIndex(({ played }) => isWithheld(played));
  if (withheld >= 0) throw new Error(`the server has not returned the draws digest of step ${withheld + 1}`);
  return "";
}

const isWithheld = (played: PlayResponse) => played.roundOpen && !played.drawsDigest;

/** Reports whether the debit fits the cost. The carry that this implies for before the step must be a fraction. */
function charged(played: PlayResponse, previous: PlayResponse | undefined, costFractions: bigint): boolean {
  const added = played.roundOpen ? 0n : played.roundWinFraction;
  const afterCost = (played.carryFraction - added + fractionsPerMinor) % fractionsPerMinor;
  // In a free round the operator pays the stake.
  const before = afterCost + costFractions - fractionsOf(played.costMinor + (played.freeRound?.stakeMinor ?? 0n));
  if (previous && played.position.walletSeq === previous.position.walletSeq + 1n)
    return before === previous.carryFraction;
  return before >= 0n && before < fractionsPerMinor;
}

/** Reports whether a step accounts for all that the round has won. Only a grant's maximum can reduce the payout. */
function paid(played: PlayResponse, previous: PlayResponse | undefined, wonFractions: bigint): boolean {
  const { cappedMinor = 0n, roundCappedMinor = 0n } = played.freeRound ?? {};
  const capped = wonFractions - fractionsOf(roundWinOf(played));
  return (
    (played.freeRound ? capped >= 0n && capped / fractionsPerMinor === roundCappedMinor : capped === 0n) &&
    cappedMinor === roundCappedMinor - (previous?.freeRound?.roundCappedMinor ?? 0n) &&
    played.winMinor === played.roundWinMinor - (previous?.roundWinMinor ?? 0n) &&
    played.carriedMinor === BigInt(!played.roundOpen && played.carryFraction < played.roundWinFraction)
  );
}

async function instantiate(module: WebAssembly.Module, digest: Uint8Array, draws?: Draws): Promise<Guest> {
  const memory = () => new DataView(guest.memory.buffer);
  const draw = (bound: number) => {
    if (!draws) throw new Error("the module draws outside a step");
    return draws.draw(bound >>> 0);
  };
  const draw_many = (bounds: number, values: number, n: number) => {
    for (let at = 0; at < 4 * n; at += 4)
      memory().setUint32(values + at, draw(memory().getUint32(bounds + at, true)), true);
  };
  const imports = { edgereel: { draw, draw_many }, wasi_snapshot_preview1: await wasi(digest, memory) };
  const guest: Guest = (await WebAssembly.instantiate(module, imports)).exports as unknown as Guest;
  if (WebAssembly.Module.imports(module).some((used) => used.module !== "edgereel")) guest._initialize?.();
  return guest;
}

function manifestOf(guest: Guest): Manifest {
  const [io, length] = [guest.edgereel_io(), guest.edgereel_manifest()];
  return JSON.parse(new TextDecoder().decode(new Uint8Array(guest.memory.buffer, io + outputAt, length)));
}

function play(
  guest: Guest,
  ids: [action: number, mode: number, choice: number],
  stakeMinor: bigint,
  state: Uint8Array,
) {
  const io = guest.edgereel_io();
  const input = new DataView(guest.memory.buffer, io);
  for (const [i, word] of [1, ...ids, 0, 0, state.length, 0].entries()) input.setUint32(4 * i, word, true);
  input.setBigInt64(16, stakeMinor, true);
  new Uint8Array(guest.memory.buffer).set(state, io + headBytes);
  const length = guest.edgereel_play(headBytes + state.length);
  if (length < headBytes) return undefined;
  const bytes = new Uint8Array(guest.memory.buffer, io + outputAt, length).slice();
  const output = new DataView(bytes.buffer);
  const stateEnd = headBytes + output.getUint32(16, true);
  return {
    winUnits: output.getBigInt64(0, true),
    closed: output.getUint32(8, true) === 1,
    nextActions: output.getUint32(12, true),
    state: bytes.subarray(headBytes, stateEnd),
    presentation: bytes.subarray(stateEnd),
  };
}
