// What makes a page safe to hand to a player: its bets, the rules, the history, and the lobby's control.

export { CasinoBalance, isUndelivered } from "./balance.js";
export { type AutoplayEnd, type AutoplayLimits, Controls, type Purchase, type Wager } from "./controls.js";
export { RoundHistory } from "./history.js";
export { type GameMessage, Lobby, type LobbyMessage } from "./lobby.js";
export { Pots } from "./pots.js";
export { type Choice, choicesOf, type Label, loadRules, modeLabel, parseRules, payOf, type Rules } from "./rules.js";
