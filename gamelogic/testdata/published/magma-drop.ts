// Magma Drop: 6x5, eight or more alike pay anywhere, winners fall out, each fall raises the
// multiplier by one. Four scatters give ten free spins in which the multiplier is kept.
// The feature can be bought for 100 stakes. A round pays at most 5,000 stakes.

import { BAD_INPUT, BAD_STATE, UNKNOWN_ACTION, action, ascii, byte, choice, closeRound, keepOpen, decimal, draw, headerOk, manifest, mode, stakeMinor, stateIn, stateLength, stateOut } from "../../../sdk/assemblyscript/assembly/edgereel";

export { edgereel_abi_1, edgereel_io } from "../../../sdk/assemblyscript/assembly/edgereel";

const MANIFEST: string = '{"manifest":1,"id":"magma-drop","version":"1.0.0","name":"Magma Drop","max_draws":4096,"max_state":12,"stake_multiple_minor":20,"modes":[{"id":0,"name":"base","cost_x100":100,"rtp":"0.9576","hit_frequency":"0.4240","max_win_x":5000},{"id":1,"name":"buy","cost_x100":10000,"rtp":"0.9518","hit_frequency":"0.9999","max_win_x":5000}],"actions":[{"id":1,"name":"spin"},{"id":2,"name":"free-spin"}]}';

const SPIN: u32 = 1, FREE: u32 = 2;
const CELLS: u32 = 30, SCATTER: u32 = 9;
const CAP: u32 = 5000 * 20; // twentieths of the stake

// Cumulated weights of the symbols, of 1,000.
const BASE: usize = memory.data<u16>([202, 371, 513, 629, 725, 805, 874, 932, 982, 1000]);
const BONUS: usize = memory.data<u16>([229, 421, 571, 685, 773, 845, 902, 947, 979, 1000]);
// Pays of 8-9, 10-11 and 12 or more, in twentieths.
const PAYS: usize = memory.data<u16>([5, 15, 40, 8, 18, 80, 10, 20, 100, 16, 24, 160, 20, 30, 200, 30, 40, 240, 40, 100, 300, 50, 200, 500, 200, 500, 1000]);
const GRID: usize = memory.data(32, 16);
const COUNT: usize = memory.data(16, 16);

export function edgereel_manifest(): i32 { return manifest(MANIFEST); }

function symbol(weights: usize): u8 {
  const x = draw(1000);
  let s: u32 = 0;
  while (x >= <u32>load<u16>(weights + (s << 1))) s++;
  return <u8>s;
}

function grid(p: usize): usize {
  p = ascii(p, '"grid":[');
  for (let r: u32 = 0; r < 6; r++) {
    if (r > 0) p = byte(p, 0x2c);
    p = byte(p, 0x5b);
    for (let y: u32 = 0; y < 5; y++) {
      if (y > 0) p = byte(p, 0x2c);
      const s = load<u8>(GRID + r * 5 + y);
      p = byte(byte(byte(p, 0x22), s == SCATTER ? 0x53 : 0x41 + s), 0x22);
    }
    p = byte(p, 0x5d);
  }
  return byte(p, 0x5d);
}

export function edgereel_play(length: i32): i32 {
  const stake = stakeMinor();
  if (!headerOk(length) || mode() > 1 || choice() != 0 || stake <= 0 || stake % 20 != 0) return BAD_INPUT;
  let left: u32 = 0, mult: u32 = 1, won: u32 = 0;
  const free = stateLength() != 0;
  if (free) {
    if (action() != FREE) return UNKNOWN_ACTION;
    if (stateLength() != 12) return BAD_STATE;
    left = load<u32>(stateIn()); mult = load<u32>(stateIn(), 4); won = load<u32>(stateIn(), 8);
    if (left == 0 || left > 1000 || mult == 0 || mult > 100000 || won >= CAP) return BAD_STATE;
    left--;
  } else if (action() != SPIN) return UNKNOWN_ACTION;

  const shown = stateOut() + 12;
  let p = ascii(shown, '{"v":1,');
  let win: u32 = 0;
  if (!free && mode() == 1) {
    left = 10;
    p = ascii(p, '"feature":"bought"');
  } else {
    const weights = free ? BONUS : BASE;
    for (let i: u32 = 0; i < CELLS; i++) store<u8>(GRID + i, symbol(weights));
    p = ascii(grid(p), ',"falls":[');
    for (let fall: u32 = 0; ; fall++) {
      store<u64>(COUNT, 0); store<u64>(COUNT, 0, 8);
      for (let i: u32 = 0; i < CELLS; i++) { const at = COUNT + load<u8>(GRID + i); store<u8>(at, load<u8>(at) + 1); }
      let pay: u32 = 0, gone: u32 = 0;
      for (let s: u32 = 0; s < SCATTER; s++) {
        const n = <u32>load<u8>(COUNT + s);
        if (n >= 8) { pay += load<u16>(PAYS + ((s * 3 + (n >= 12 ? 2 : n >= 10 ? 1 : 0)) << 1)); gone |= 1 << s; }
      }
      if (pay == 0 || fall == 60) break;
      win += pay * mult;
      mult++;
      for (let r: u32 = 0; r < 6; r++) {
        let to: i32 = 4;
        for (let y: i32 = 4; y >= 0; y--) {
          const s = load<u8>(GRID + r * 5 + y);
          if (!((gone >> s) & 1)) { store<u8>(GRID + r * 5 + to, s); to--; }
        }
        for (; to >= 0; to--) store<u8>(GRID + r * 5 + to, symbol(weights));
      }
      if (fall > 0) p = byte(p, 0x2c);
      p = byte(grid(byte(p, 0x7b)), 0x7d);
    }
    p = byte(p, 0x5d);
    const scatters = <u32>load<u8>(COUNT + SCATTER);
    if (!free) { if (scatters >= 4) left = 10; mult = 1; }
    else if (scatters >= 3 && left < 900) left += 5;
  }
  if (won + win >= CAP) { win = CAP - won; left = 0; p = ascii(p, ',"limit_reached":true'); }
  won += win;
  const paid = (stake / 20) * <i64>win;
  p = decimal(ascii(p, ',"multiplier":'), mult);
  p = decimal(ascii(p, ',"spins_left":'), left);
  p = ascii(decimal(ascii(p, ',"win":"'), <u64>paid), '"}');
  if (left == 0) {
    memory.copy(stateOut(), shown, p - shown);
    return closeRound(paid, p - 12);
  }
  store<u32>(stateOut(), left); store<u32>(stateOut(), mult, 4); store<u32>(stateOut(), won, 8);
  return keepOpen(paid, 1 << FREE, 12, p);
}
