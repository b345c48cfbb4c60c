// A device's sleep stops performance.now(), and its owner can set the wall clock.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Pots } from "../dist/game/index.js";
import { Access } from "../dist/page/access.js";
import { RealityCheck } from "../dist/reality.js";

const minute = 60_000;
const settled = () => new Promise(setImmediate);

function clocks(t) {
  let awakeMS = 0;
  let wallMS = Date.UTC(2030, 0, 1);
  t.mock.timers.enable({ apis: ["setTimeout"] });
  t.mock.method(performance, "now", () => awakeMS);
  t.mock.method(Date, "now", () => wallMS);
  return {
    jump: (timeMS) => (wallMS += timeMS),
    pass(timeMS) {
      awakeMS += timeMS;
      wallMS += timeMS;
      t.mock.timers.tick(timeMS);
    },
  };
}

/** Starts a check that is due every minute, two seconds into play. The cluster then responds with `later`. */
function startCheck(later) {
  const check = new RealityCheck(
    () => minute,
    "w",
    async () => later,
  );
  check.update({ elapsedMs: 2000n });
  return check;
}

test("a reality check that falls due during sleep is due on waking, even without a network", async (t) => {
  const { jump } = clocks(t);
  const check = startCheck(undefined);
  jump(65_000);
  assert.deepEqual([check.due, check.elapsedMS], [true, 67_000]);
  await settled();
  assert.equal(check.due, true);
});

test("a sleep that was a break does not count as play", async (t) => {
  const { jump } = clocks(t);
  const check = startCheck({ realityCheck: undefined });
  jump(480 * minute);
  assert.equal(check.due, true);
  await settled();
  assert.deepEqual([check.due, check.elapsedMS], [false, 0]);
});

test("a clock that is set forward is corrected, and skips no later check", async (t) => {
  const { jump, pass } = clocks(t);
  const check = startCheck({ realityCheck: { elapsedMs: 3000n } });
  jump(60 * minute);
  check.acknowledge();
  await settled();
  assert.deepEqual([check.due, check.elapsedMS], [false, 3000]);
  pass(minute);
  assert.equal(check.due, true);
});

test("a clock that is set back delays no check, and hides no later sleep", (t) => {
  const { jump, pass } = clocks(t);
  const check = startCheck(undefined);
  jump(-60 * minute);
  pass(30_000);
  assert.equal(check.elapsedMS, 32_000);
  jump(30_000);
  assert.deepEqual([check.due, check.elapsedMS], [true, 62_000]);
});

test("a clock that is set back neither delays a token's renewal nor keeps old pots fresh", async (t) => {
  const { jump, pass } = clocks(t);
  let calls = 0;
  const fetch = async () => Response.json({ access: { token: `t${++calls}`, expiresInMs: 40_000, endsInMs: 1e6 } });
  const access = new Access({ nodes: [{ name: "a", url: "https://a.invalid" }], fetch }, { code: "c", key: "k" });
  t.after(() => access.close());
  await access.obtain();
  void access.keepRenewing();
  const pots = new Pots({ jackpots: async () => ({ effect: "applied", value: { jackpots: [] } }) }, {});
  await pots.follow();
  pots.stop();
  assert.equal(pots.stale, false);

  jump(-60 * minute);
  for (let second = 0; second < 25; second++) {
    pass(1000);
    await settled();
  }
  assert.deepEqual([calls, pots.stale], [2, true]);
});
