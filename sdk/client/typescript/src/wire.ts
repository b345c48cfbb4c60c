// One request and its answer, in the JSON form of the Connect protocol.

import { applied, type Failure, type Result, type Unknown } from "./result.js";
import { fields, type Procedures, procedures } from "./schema.js";

export type Procedure = keyof Procedures;
export type RequestOf<P extends Procedure> = Partial<Procedures[P]["request"]>;
export type ResponseOf<P extends Procedure> = Procedures[P]["response"];

/** Whatever is no answer of a node, a proxy's error page too, says nothing about the money. */
export function noAnswer(message: string): Unknown {
  return { effect: "unknown", code: "no_answer", message, hint: "Check the network, then repeat the same call." };
}

/** Sends a request once. */
export async function post<P extends Procedure>(
  to: { fetch: typeof globalThis.fetch; url: string; token: string },
  procedure: P,
  request: RequestOf<P>,
  signal: AbortSignal,
): Promise<Result<ResponseOf<P>>> {
  const { fetch, url, token } = to; // a browser's fetch must not be called as a method
  try {
    const response = await fetch(`${url.replace(/\/$/, "")}/edgereel.v1.PlayerService/${procedure}`, {
      method: "POST",
      headers: { "Content-Type": "application/json", Authorization: `Bearer ${token}` },
      body: JSON.stringify(request, (_, value) => (typeof value === "bigint" ? String(value) : value)),
      credentials: "omit",
      redirect: "error",
      signal,
    });
    const json: unknown = await response.json();
    return response.ok ? applied(decode(procedures[procedure].response, json) as ResponseOf<P>) : failure(json);
  } catch (error) {
    return noAnswer(`${url}: ${error}`);
  }
}

/** Reads JSON as a type of the schema. Unknown fields are a newer node's; a missing message throws. */
function decode(type: string, json: unknown): unknown {
  if (type.endsWith("[]")) return ((json ?? []) as unknown[]).map((item) => decode(type.slice(0, -2), item));
  if (type.endsWith("?")) return json ? decode(type.slice(0, -1), json) : undefined;
  switch (type) {
    case "string":
      return json ?? "";
    case "number":
      return json ?? 0;
    case "boolean":
      return json ?? false;
    case "bigint":
      return BigInt((json ?? 0) as string);
    case "Uint8Array":
      return fromBase64((json ?? "") as string);
  }
  if (typeof json !== "object" || json === null) throw new Error(`the answer has no ${type}`);
  const values = json as Record<string, unknown>;
  return Object.fromEntries(Object.entries(fields[type] ?? {}).map(([name, of]) => [name, decode(of, values[name])]));
}

function fromBase64(text: string): Uint8Array {
  return Uint8Array.from(atob(text), (c) => c.charCodeAt(0));
}

function failure(json: unknown): Failure {
  const { message = "", details = [] } = json as { message?: string; details?: { type: string; value: string }[] };
  const packed = details.find((detail) => detail.type === "edgereel.v1.ErrorDetail");
  if (!packed) throw new Error(`an error without an effect: ${message}`);
  const [, effect, code = "", hint = "", retryAfterMS = 0] = protobufFields(fromBase64(packed.value));
  return {
    effect: effect === 1 ? "not_applied" : effect === 2 ? "not_applied_retryable" : "unknown",
    code: String(code),
    message: message.replace(/^\w+: \w+: /, ""), // effect and code of this one attempt
    hint: String(hint),
    retryAfterMS: Number(retryAfterMS),
  };
}

/** Reads a message of integers and strings, by field number. Connect sends details only as protobuf. */
function protobufFields(bytes: Uint8Array): (number | string)[] {
  const found: (number | string)[] = [];
  let at = 0;
  const varint = (): number => {
    for (let value = 0, scale = 1; ; scale *= 128) {
      const byte = bytes[at++];
      if (byte === undefined) throw new Error("an error's detail is cut off");
      value += (byte & 127) * scale;
      if (byte < 128) return value;
    }
  };
  while (at < bytes.length) {
    const tag = varint();
    if (tag % 8 === 0) {
      found[tag >> 3] = varint();
    } else if (tag % 8 === 2) {
      const length = varint();
      found[tag >> 3] = new TextDecoder().decode(bytes.subarray(at, at + length));
      at += length;
    } else {
      at += tag % 8 === 1 ? 8 : 4;
    }
  }
  return found;
}
