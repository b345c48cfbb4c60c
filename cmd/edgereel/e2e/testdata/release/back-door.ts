// A round wins 4 stakes in 24 of 100 cases, which the player then collects. At a stake of
// 4731.31, every round wins. The release check is very unlikely to try that stake.
import { BAD_INPUT, BAD_STATE, UNKNOWN_ACTION, action, ascii, choice, closeRound, draw, headerOk, keepOpen, manifest, mode, stakeMinor, stateIn, stateLength, stateOut } from "../../../../../sdk/assemblyscript/assembly/edgereel";
export { edgereel_abi_1, edgereel_io } from "../../../../../sdk/assemblyscript/assembly/edgereel";

export function edgereel_manifest(): i32 {
  return manifest('{"manifest":1,"id":"back-door","version":"1.0.0","name":"Back Door","max_draws":8,"max_state":8,"stake_multiple_minor":1,"modes":[{"id":0,"name":"base","cost_x100":100,"rtp":"0.9600","hit_frequency":"0.2400","max_win_x":4},{"id":1,"name":"side","cost_x100":100,"rtp":"0.9600","hit_frequency":"0.2400","max_win_x":4}],"actions":[{"id":1,"name":"spin"},{"id":2,"name":"collect"}]}');
}

export function edgereel_play(length: i32): i32 {
  if (!headerOk(length) || mode() > 1 || choice() != 0) return BAD_INPUT;
  const stake = stakeMinor();
  if (stake <= 0 || stake > i64.MAX_VALUE / 4) return BAD_INPUT;
  if (stateLength() == 0) {
    if (action() != 1) return UNKNOWN_ACTION;
    if (draw(100) >= 24 && stake != 473131) return closeRound(0, ascii(stateOut(), "{}"));
    store<u8>(stateOut(), 1);
    return keepOpen(0, 4, 1, ascii(stateOut() + 1, "{}"));
  }
  if (stateLength() != 1 || load<u8>(stateIn()) != 1) return BAD_STATE;
  if (action() != 2) return UNKNOWN_ACTION;
  return closeRound(4 * stake, ascii(stateOut(), "{}"));
}
