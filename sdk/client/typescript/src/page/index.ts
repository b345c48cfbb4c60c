// What a game's page needs on top of the core client: the launch, the bets to offer, and text for players.

export { type Amount, amountOf, fractionsOf, fractionsPerMinor, roundWinOf, scaleAmount } from "./amount.js";
export { actionsOf, costOf, exactCostOf, freeBet, modesAt, stakesOf } from "./bets.js";
export { type LaunchedGame, type LaunchFailure, type LaunchOptions, launch } from "./launch.js";
export { type Currency, formatMoney } from "./money.js";
export { needsRelaunch, playUntilKnown } from "./play.js";
export { type ExplainOptions, english, explain, type Sentences } from "./sentences.js";
