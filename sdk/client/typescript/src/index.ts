export type { Node } from "./nodes.js";
export { Player, type PlayerConfig } from "./player.js";
export type { Applied, Failure, NotApplied, Options, Result, Unknown } from "./result.js";
export type { Game, Mode, PlayResponse, Position, Round, Wallet } from "./schema.js";
export type { Bet, Reveal, Session } from "./session.js";
