// The play stream over WebTransport. transport/play/wire.go describes its frames.

import type { Ranked } from "./nodes.js";
import { Reader, varint } from "./protobuf.js";
import { fromHex } from "./seed.js";

const frame = { hello: 1, request: 3, cancel: 4, welcome: 0x11, answer: 0x12, goaway: 0x13 };

export interface Answer {
  readonly ok: boolean;
  readonly body: Uint8Array;
}

/**
 * A stream to one node, authenticated with one token. It cannot be reopened after it ends. Its handshake has no
 * timeout besides the browser's, because no request waits for it and a busy node may have queued it.
 */
export class Stream {
  state: "waiting" | "open" | "ended" = "waiting";
  welcomed = false;

  readonly #waiting = new Map<number, (answer?: Answer) => void>();
  #transport: WebTransport | undefined;
  #writer: WritableStreamDefaultWriter | undefined;
  #lastID = 0;

  constructor(
    readonly node: Ranked,
    readonly token: string,
  ) {
    const close = () => this.close();
    this.#run().then(close, close);
  }

  /**
   * Sends a request. It returns undefined if there is no response, in which case the request may still have
   * arrived.
   */
  ask(method: number, body: number[], signal?: AbortSignal): Promise<Answer | undefined> {
    return new Promise((resolve) => {
      if (signal?.aborted) return resolve(undefined);
      const id = ++this.#lastID;
      this.#waiting.set(id, resolve);
      signal?.addEventListener("abort", () => {
        if (this.#waiting.delete(id)) this.#send(frame.cancel, varint(id));
        resolve(undefined);
      });
      this.#send(frame.request, [...varint(id), method, 0, 0, 0, ...body]);
    });
  }

  /**
   * Cancels all requests, and takes the stream out of use until the node responds to the given one. A slow stream
   * then resumes without a handshake, and the browser closes a dead one.
   */
  pause(method: number, body: number[]): void {
    if (this.state !== "open") return;
    this.state = "waiting";
    for (const [id, resolve] of this.#waiting) {
      this.#send(frame.cancel, varint(id));
      resolve();
    }
    this.#waiting.clear();
    void this.ask(method, body).then(() => {
      if (this.state === "waiting") this.state = "open";
    });
  }

  close(): void {
    this.state = "ended";
    for (const resolve of this.#waiting.values()) resolve();
    this.#waiting.clear();
    this.#transport?.close();
    this.#transport = undefined;
  }

  #send(type: number, payload: number[]): void {
    const bytes = Uint8Array.from([0, 0, 0, 0, type, ...payload]);
    new DataView(bytes.buffer).setUint32(0, bytes.length - 4);
    this.#writer?.write(bytes).catch(() => this.close());
  }

  async #run(): Promise<void> {
    const { streamURL = "", certificateHash: hash } = this.node;
    const options = hash ? { serverCertificateHashes: [{ algorithm: "sha-256", value: fromHex(hash) }] } : {};
    const transport = new WebTransport(streamURL, options);
    this.#transport = transport;
    transport.closed.catch(() => this.close());
    await transport.ready;
    const { readable, writable } = await transport.createBidirectionalStream();
    this.#writer = writable.getWriter();
    this.#send(frame.hello, [1, ...new TextEncoder().encode(this.token)]);
    const reader = readable.getReader();
    for (let bytes = new Uint8Array(); this.state !== "ended";) {
      const end = bytes.length < 4 ? 4 : 4 + new DataView(bytes.buffer, bytes.byteOffset).getUint32(0);
      if (bytes.length < end) {
        const { done, value } = await reader.read();
        if (done) return;
        bytes = Uint8Array.from([...bytes, ...value]);
        continue;
      }
      if (bytes[4] === frame.goaway) return; // callers retry pending requests with the same idempotency key
      this.#take(bytes[4], new Reader(bytes.subarray(5, end)));
      bytes = bytes.subarray(end);
    }
  }

  #take(type: number | undefined, payload: Reader): void {
    if (type === frame.welcome) {
      this.welcomed = true;
      this.state = "open";
    } else if (type === frame.answer) {
      const id = Number(payload.varint());
      const [status = 0] = payload.take(1);
      this.#waiting.get(id)?.(status > 1 ? undefined : { ok: status === 0, body: payload.rest });
      this.#waiting.delete(id);
    }
  }
}
