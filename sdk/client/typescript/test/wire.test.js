import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { parse } from "../dist/protobuf.js";
import { post } from "../dist/wire.js";

const answer = (body, status) =>
  post({ fetch: async () => new Response(body, { status }), url: "https://a", token: "t" }, "Play", {});

test("amounts keep every digit, and fields of newer nodes are ignored", async () => {
  const { value } = await answer(
    '{"balanceMinor":"9223372036854775807","presentation":"AP8=","position":{},"new":1}',
    200,
  );
  assert.deepEqual(
    [value.balanceMinor, value.winMinor, value.presentation],
    [2n ** 63n - 1n, 0n, Uint8Array.of(0, 255)],
  );
});

test("what a proxy answers says nothing about the money", async () => {
  for (const status of [200, 400, 502]) {
    for (const body of ["", "<html>", "{}", "null", '{"message":"not_applied: invalid: no"}']) {
      assert.equal((await answer(body, status)).effect, "unknown", `${status} ${body}`);
    }
  }
});

test("an effect of a newer node is unknown", async () => {
  for (const [number, effect] of [
    [2, "not_applied_retryable"],
    [9, "unknown"],
  ]) {
    const value = Buffer.from([8, number, 18, 1, 99, 26, 1, 104, 32, 172, 2]).toString("base64");
    const body = JSON.stringify({ message: "e: c: text", details: [{ type: "edgereel.v1.ErrorDetail", value }] });
    assert.deepEqual(await answer(body, 503), { effect, code: "c", message: "text", hint: "h", retryAfterMS: 300 });
  }
});

for (const [directory, limitKB] of [
  ["dist", 18],
  ["dist/page", 7],
  ["dist/game", 7],
]) {
  test(`the modules in ${directory} take at most ${limitKB} KB, each gzipped as it is`, (t) => {
    const dist = new URL(`../${directory}/`, import.meta.url);
    const modules = readdirSync(dist).filter((name) => name.endsWith(".js"));
    const bytes = modules.reduce((sum, name) => sum + gzipSync(readFileSync(new URL(name, dist))).length, 0);
    t.diagnostic(`${bytes} bytes`);
    assert.ok(bytes > 0 && bytes <= limitKB * 1000);
  });
}

test("packed and unpacked lists are read alike", () => {
  assert.deepEqual(parse("GameRules", Uint8Array.of(10, 3, 20, 172, 2, 8, 7)).betLevelsMinor, [20n, 300n, 7n]);
});
