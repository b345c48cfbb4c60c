// The subset of Protobuf that the schema uses. A field's number is its position in `fields`, starting at 1.

import { fields } from "./schema.js";

export function varint(value: bigint | number): number[] {
  const bytes = [];
  let rest = BigInt.asUintN(64, BigInt(value));
  for (; rest > 127n; rest >>= 7n) bytes.push(Number(rest & 127n) | 128);
  return [...bytes, Number(rest)];
}

export class Reader {
  constructor(public rest: Uint8Array) {}

  take(length: number): Uint8Array {
    if (length < 0 || length > this.rest.length) throw new Error("the message is truncated");
    const taken = this.rest.subarray(0, length);
    this.rest = this.rest.subarray(length);
    return taken;
  }

  varint(): bigint {
    for (let value = 0n, shift = 0n; ; shift += 7n) {
      const [byte = 0] = this.take(1);
      value |= BigInt(byte & 127) << shift;
      if (byte < 128) return BigInt.asIntN(64, value);
    }
  }
}

/**
 * Encodes a request. It returns undefined if a value does not fit its field. The caller then sends JSON, so
 * that the node reports the error.
 */
export function encode(type: string, message: Record<string, unknown>): number[] | undefined {
  let bytes: number[] = [];
  for (const [i, [name, kind]] of Object.entries(fields[type] ?? {}).entries()) {
    const value = message[name];
    if (value === undefined) continue;
    if (typeof value !== kind) return undefined;
    if (typeof value === "number" && value !== value >>> 0) return undefined;
    if (typeof value === "bigint" && value !== BigInt.asUintN(63, value)) return undefined;
    const text = typeof value === "string" ? [...new TextEncoder().encode(value)] : undefined;
    bytes = bytes.concat(varint((i + 1) * 8 + (text ? 2 : 0)), varint(text?.length ?? (value as bigint)), text ?? []);
  }
  return bytes;
}

/** Parses a message and skips unknown fields. */
export function parse(type: string, bytes: Uint8Array): Record<string, unknown> {
  const known = Object.entries(fields[type] ?? {});
  const found: Record<string, unknown> = {};
  for (const from = new Reader(bytes); from.rest.length > 0;) {
    const tag = Number(from.varint());
    const wire = tag & 7;
    const raw = wire === 0 ? from.varint() : from.take(wire === 2 ? Number(from.varint()) : wire === 1 ? 8 : 4);
    const [name, kind] = known[(tag >> 3) - 1] ?? [];
    if (!name || !kind) continue;
    const element = kind.replace(/\W/g, "");
    const values = unpack(element, raw).map((value) => convert(element, value));
    found[name] = kind.endsWith("[]") ? [...((found[name] ?? []) as unknown[]), ...values] : values[0];
  }
  return found;
}

/** Splits a packed list of numbers. Any other field holds one value. */
function unpack(kind: string, raw: bigint | Uint8Array): (bigint | Uint8Array)[] {
  if (typeof raw === "bigint" || !["bigint", "number", "boolean"].includes(kind)) return [raw];
  const values = [];
  for (const from = new Reader(raw); from.rest.length > 0;) values.push(from.varint());
  return values;
}

function convert(kind: string, raw: bigint | Uint8Array): unknown {
  if (typeof raw === "bigint") return kind === "number" ? Number(raw) : kind === "boolean" ? raw !== 0n : raw;
  return kind === "string" ? new TextDecoder().decode(raw) : kind === "Uint8Array" ? raw.slice() : parse(kind, raw);
}
