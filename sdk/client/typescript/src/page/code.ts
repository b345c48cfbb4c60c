import type { Failure } from "../result.js";

/** A node returns these errors only after it has checked a code's signature. */
const authenticCodes = [
  "code_used",
  "game_disabled",
  "not_offered",
  "player_blocked",
  "token_expired",
  "token_revoked",
];

/**
 * Reads what an error page needs from a launch code that could not be redeemed. Anyone can write a code, so the link
 * is returned only if the failure shows that the cluster signed it.
 */
export function readCode(code: string, failure: Failure): { language: string; lobbyURL: string } {
  const decode = (base64 = "") => new TextDecoder().decode(Uint8Array.from(atob(base64), (c) => c.charCodeAt(0)));
  try {
    const { launch } = JSON.parse(decode(code.split(".")[1]?.replaceAll("-", "+").replaceAll("_", "/")));
    const url = authenticCodes.includes(failure.code) ? decode(launch.lobby) : "";
    return { language: String(launch.language), lobbyURL: /^https?:/i.test(url) ? url : "" };
  } catch {
    return { language: "", lobbyURL: "" };
  }
}
