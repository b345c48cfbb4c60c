// Encodes requests and decodes responses, either as Connect JSON or as stream frames.

import { parse } from "./protobuf.js";
import { applied, type Failure, type Result, type Unknown } from "./result.js";
import { type ErrorDetail, type ForwardedError, fields, type Procedures, procedures } from "./schema.js";
import type { Answer } from "./stream.js";

export type Procedure = keyof Procedures;
export type RequestOf<P extends Procedure> = Partial<Procedures[P]["request"]>;
export type ResponseOf<P extends Procedure> = Procedures[P]["response"];

/**
 * Returns the result of an attempt that got no valid response from a node, such as a proxy's error page. Its
 * effect is unknown.
 */
export function noAnswer(message: string): Unknown {
  return { effect: "unknown", code: "no_answer", message, hint: "Check the network, then retry the same call." };
}

/**
 * Rejects a response for a different step. The draws depend on the step number, so a node must not be able to
 * choose it.
 */
export function checkStep<T>(request: object, result: Result<T>): Result<T> {
  const other = "step" in request && result.effect === "applied" && Object(result.value).step !== request.step;
  return other ? noAnswer("the response is for a different step") : result;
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
    const response = await fetch(
      `${url.replace(/\/$/, "")}/edgereel.v1.${procedures[procedure].service}/${procedure}`,
      {
        method: "POST",
        headers: { "Content-Type": "application/json", Authorization: `Bearer ${token}` },
        body: JSON.stringify(request, (_, value) => (typeof value === "bigint" ? String(value) : value)),
        credentials: "omit",
        redirect: "error",
        signal,
      },
    );
    const json: unknown = await response.json();
    return response.ok ? applied(decode(procedures[procedure].response, json) as ResponseOf<P>) : failure(json);
  } catch (error) {
    return noAnswer(`${url}: ${error}`);
  }
}

/** Decodes a response from the stream. */
export function fromFrame<P extends Procedure>(procedure: P, answer: Answer | undefined): Result<ResponseOf<P>> {
  if (!answer) return noAnswer("the stream returned no response");
  try {
    const type = answer.ok ? procedures[procedure].response : "ForwardedError";
    const value = decode(type, parse(type, answer.body));
    return answer.ok ? applied(value as ResponseOf<P>) : failureOf(value as ForwardedError);
  } catch (error) {
    return noAnswer(String(error));
  }
}

/**
 * Decodes JSON as a schema type. It ignores unknown fields, which newer nodes may send, and throws if a
 * required message is missing.
 */
export function decode(type: string, json: unknown): unknown {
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
      return json instanceof Uint8Array ? json : fromBase64((json ?? "") as string);
  }
  if (typeof json !== "object" || json === null) throw new Error(`the response has no ${type}`);
  const values = json as Record<string, unknown>;
  return Object.fromEntries(Object.entries(fields[type] ?? {}).map(([name, of]) => [name, decode(of, values[name])]));
}

function fromBase64(text: string): Uint8Array {
  return Uint8Array.from(atob(text), (c) => c.charCodeAt(0));
}

function failure(json: unknown): Failure {
  const { message = "", details = [] } = json as { message?: string; details?: { type: string; value: string }[] };
  const packed = details.find((detail) => detail.type === "edgereel.v1.ErrorDetail");
  if (!packed) throw new Error(`the error response does not state an effect: ${message}`);
  return failureOf({
    message,
    detail: decode("ErrorDetail", parse("ErrorDetail", fromBase64(packed.value))) as ErrorDetail,
  });
}

function failureOf({ message, detail }: { message: string; detail: ErrorDetail }): Failure {
  const { effect, code, hint, retryAfterMs, limit, resumeAtMs, nodes, block, owed } = detail;
  return {
    effect: effect === 1 ? "not_applied" : effect === 2 ? "not_applied_retryable" : "unknown",
    code,
    message: message.replace(/^\w+: \w+: /, ""), // strip the prefix, which describes only this attempt
    hint,
    retryAfterMS: Number(retryAfterMs),
    ...(limit && { limit }),
    ...(block && { block: { selfExclusion: block.selfExclusion, untilMS: Number(block.untilMs) } }),
    ...(owed && { owed }),
    ...(nodes[0] && { nodes }),
    ...(resumeAtMs > 0n && { resumeAtMS: Number(resumeAtMs) }),
  };
}
