// Diverts the page's requests to one address, whether it uses fetch or XMLHttpRequest.

import type { Reply } from "./protocol";

/**
 * `address` is a host and a path without a scheme. A diverted request ignores the page's timeout, because a page
 * that stopped waiting would not learn the outcome of its bet.
 */
export function intercept(address: string, respond: (path: string, body: string) => Promise<Reply>): void {
  const pathOf = (url: string | URL) => {
    const rest = String(url).replace(/^(https?:)?\/\//, "");
    return rest.startsWith(`${address}/`) ? rest.slice(address.length).replace(/[?#].*/, "") : undefined;
  };
  const blobOf = ({ body }: Reply) => new Blob([JSON.stringify(body)], { type: "application/json" });

  const { fetch } = globalThis;
  globalThis.fetch = async (input, init) => {
    const path = pathOf(input instanceof Request ? input.url : input);
    if (!path) return fetch(input, init);
    const reply = await respond(path, await new Request(input, init).text());
    return new Response(blobOf(reply), { status: reply.status });
  };

  // The reply is loaded from a blob, so that the browser provides all events and response types.
  globalThis.XMLHttpRequest = class extends XMLHttpRequest {
    #call: { path: string; status?: number } | undefined;

    override open(method: string, url: string | URL, async = true, user?: string | null, password?: string | null) {
      const path = pathOf(url);
      this.#call = path ? { path } : undefined;
      super.open(method, url, async, user, password);
    }

    override send(body?: Document | XMLHttpRequestBodyInit | null): void {
      if (this.#call && !(body instanceof Document)) void this.#divert(this.#call, body);
      else super.send(body);
    }

    override get status(): number {
      return super.status && (this.#call?.status ?? super.status);
    }

    async #divert(call: { path: string; status?: number }, body?: XMLHttpRequestBodyInit | null): Promise<void> {
      const reply = await respond(call.path, await new Response(body).text());
      if (this.#call !== call) return;
      call.status = reply.status;
      const url = URL.createObjectURL(blobOf(reply));
      this.addEventListener("loadend", () => URL.revokeObjectURL(url), { once: true });
      super.open("GET", url);
      super.send();
    }
  };
}
