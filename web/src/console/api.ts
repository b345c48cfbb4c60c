import type { Node } from "@edgereel/client";
import type { Site } from "../common/site";
import { type Procedures, rolesWith } from "./schema";

type Name = keyof Procedures;
type Right = keyof typeof rolesWith | "admin" | "studio" | "cluster auditor";

/** A rejection that every node would return, so the call is not retried. */
export class Refusal extends Error {
  /** Set if an earlier attempt failed at another node, where it may have taken effect. */
  afterUnknown = false;

  constructor(
    message: string,
    readonly code: string,
  ) {
    super(message);
  }
}

/** A client for the public API that uses one token. */
export class Api {
  /** The nodes that did not respond to their last call. They are tried last. */
  readonly #silent = new Set<Node>();

  constructor(
    readonly site: Site,
    readonly token: string,
    /** Called when a node reports that the token has expired or is revoked. */
    readonly onEnded?: (why: string) => void,
  ) {}

  /** What the token claims. Only the nodes verify it. */
  get claims(): {
    roles: string[];
    limited: boolean;
    person: string;
    personal?: boolean;
    operator?: string;
    expiresMS?: number;
  } {
    try {
      const bytes = atob((this.token.split(".")[1] ?? "").replaceAll("-", "+").replaceAll("_", "/"));
      const payload = JSON.parse(new TextDecoder().decode(Uint8Array.from(bytes, (byte) => byte.charCodeAt(0))));
      const limitedRoles = payload.personal?.roles ?? payload.limited;
      const person = payload.personal?.subject ?? payload.operator;
      const roles = [...(limitedRoles ?? payload.roles)];
      return {
        roles,
        limited: Boolean(limitedRoles),
        person,
        personal: !!payload.personal,
        operator: payload.operator,
        expiresMS: payload.exp * 1000,
      };
    } catch {
      return { roles: [], limited: false, person: "" };
    }
  }

  /** Reports whether the token has any of the permissions or roles. A "cluster auditor" is not limited to a brand. */
  can(...rights: readonly Right[]): boolean {
    const { roles, limited } = this.claims;
    return rights.some((right) => {
      if (right === "cluster auditor") return !limited && roles.includes("auditor");
      return (right === "admin" || right === "studio" ? [right] : rolesWith[right]).some((role) =>
        roles.includes(role),
      );
    });
  }

  get roles(): string[] {
    return this.claims.roles;
  }

  async at<P extends Name>(
    node: Node,
    procedure: P,
    request: Partial<Procedures[P][0]>,
    limitMS = 1500,
  ): Promise<Procedures[P][1]> {
    const response = await fetch(`${node.url}/edgereel.v1.${procedure}`, {
      method: "POST",
      headers: { "Content-Type": "application/json", Authorization: `Bearer ${this.token}` },
      body: JSON.stringify(request),
      signal: AbortSignal.timeout(limitMS),
    }).catch(() => undefined);
    const answer = await response?.json().catch(() => undefined);
    this.#silent[answer ? "delete" : "add"](node);
    if (answer && response?.ok) return answer;
    const message = String(answer?.message ?? `${node.name} did not respond`);
    const [, effect, code = "", text = message] = /^(\w+): (\w+): (.*)/s.exec(message) ?? [];
    if (code === "token_expired") this.onEnded?.("the token has expired");
    if (code === "token_revoked") this.onEnded?.("the token was revoked");
    throw effect === "not_applied" ? new Refusal(text, code) : new Error(text);
  }

  /** Tries the nodes in turn until one returns a result or a Refusal. */
  async any<P extends Name>(procedure: P, request: Partial<Procedures[P][0]>): Promise<Procedures[P][1]> {
    // A node waits up to 10 s for the analytics service.
    const limitMS = procedure.startsWith("ReportService/") ? 12_000 : 6000;
    let last: unknown;
    for (const node of this.site.nodes.toSorted((a, b) => Number(this.#silent.has(a)) - Number(this.#silent.has(b)))) {
      try {
        return await this.at(node, procedure, request, limitMS);
      } catch (error) {
        if (error instanceof Refusal) {
          error.afterUnknown = last !== undefined;
          throw error;
        }
        last = error;
      }
    }
    throw last;
  }

  /** Calls all nodes and returns the responses that arrive in time. It throws if no call succeeds. */
  async each<P extends Name>(procedure: P): Promise<Procedures[P][1][]> {
    const all = await Promise.allSettled(this.site.nodes.map((node) => this.at(node, procedure, {})));
    const answers = all.flatMap((one) => (one.status === "fulfilled" ? [one.value] : []));
    if (answers.length > 0) return answers;
    throw (
      all.map((one) => (one as PromiseRejectedResult).reason).find((error) => error instanceof Refusal) ??
      new Error("This browser cannot reach any node.")
    );
  }

  node(name: string): Node {
    const node = this.site.nodes.find((n) => n.name === name);
    if (!node) throw new Error(`${name} has no address for browsers`);
    return node;
  }
}

export function groupBy<T, K>(items: T[], key: (item: T) => K): [K, T[]][] {
  const groups = new Map<K, T[]>();
  for (const item of items) groups.get(key(item))?.push(item) ?? groups.set(key(item), [item]);
  return [...groups];
}

export const sum = (values: number[]) => values.reduce((a, b) => a + b, 0);
