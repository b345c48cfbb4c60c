// The deterministic WASI functions for modules that include a language runtime (docs/reference/abi.md).

import { concatBytes, numberToBytesBE } from "@noble/ciphers/utils.js";
import { field, sha256 } from "./draws";

const badFile = () => 8;

export async function wasi(digest: Uint8Array, memory: () => DataView): Promise<WebAssembly.ModuleImports> {
  const block = (_: unknown, i: number) =>
    sha256(concatBytes(field("edgereel/wasi-random/1"), digest, numberToBytesBE(i, 4)));
  const random = concatBytes(...(await Promise.all(Array.from({ length: 32 }, block))));
  const write = (at: number, bytes: Uint8Array) => {
    new Uint8Array(memory().buffer).set(bytes, at);
    return 0;
  };
  const put = (at: number, value: bigint | number, length: number) =>
    write(at, numberToBytesBE(value, length).reverse());
  const none = (count: number, size: number) => put(count, 0, 4) || put(size, 0, 4);
  return {
    args_get: () => 0,
    args_sizes_get: none,
    environ_get: () => 0,
    environ_sizes_get: none,
    clock_time_get: (_id: number, _precision: bigint, at: number) => put(at, 1_767_225_600_000_000_000n, 8),
    clock_res_get: (_id: number, at: number) => put(at, 1, 8),
    random_get: (at: number, length: number) => (length > random.length ? 28 : write(at, random.subarray(0, length))),
    fd_write: (_file: number, buffers: number, n: number, at: number) => {
      let total = 0;
      for (let i = 0; i < Math.min(n, 16); i++) total += memory().getUint32(buffers + 8 * i + 4, true);
      return put(at, total, 4);
    },
    poll_oneoff: (asked: number, event: number, _n: number, at: number) =>
      put(event, memory().getBigUint64(asked, true), 32) || put(at, 1, 4),
    sched_yield: () => 0,
    proc_exit: () => {
      throw new Error("the module exited");
    },
    fd_close: badFile,
    fd_fdstat_get: badFile,
    fd_fdstat_set_flags: badFile,
    fd_prestat_get: badFile,
    fd_prestat_dir_name: badFile,
    fd_seek: badFile,
  };
}
