export { type Node, regionMap } from "./nodes.js";
export { Player, type PlayerConfig } from "./player.js";
export type { RealityCheck } from "./reality.js";
export type { Applied, Failure, NotApplied, Options, Result, Unknown } from "./result.js";
export type { RoundRecord } from "./round.js";
export type {
  Action,
  FreeRounds,
  Game,
  GameRules,
  Jackpot,
  JackpotPrize,
  Mode,
  OwedPayment,
  PlayerLimit,
  PlayerRound,
  PlayResponse,
  Position,
  Round,
  Wallet,
  WalletChange,
} from "./schema.js";
export type { Bet, Reveal, Session } from "./session.js";
