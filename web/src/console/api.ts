import type { Node } from "@edgereel/client";
import type { Site, SiteNode } from "../common/site";
import { isVoter, servedByEdges, whyUnsafeForAdmins } from "./edges";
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
    /** The node's advice on what to do next. */
    readonly hint = "",
  ) {
    super(message);
  }
}

/** A failure that a node has explained, and that another node or a later attempt may not have. */
class Outage extends Error {
  constructor(
    message: string,
    readonly code: string,
  ) {
    super(message);
  }
}

/** The codes of a call that found no leader, or whose leader could not commit. */
const leaderless = ["unreachable", "unresolved", "no_leader", "registry_unavailable", "registry_undecided"];

/** After this time, a failure that a node has explained is reported instead of trying further nodes. */
const explainedMS = 9000;

/** How long the copy for edges is reused. It is valid for a day, unless its signing key is revoked. */
const edgeTokenMS = 600_000;

/** Returns the cause of a call's failure. What a node has said tells more than the silence of the others. */
function causeOf(failures: [Node, unknown][]): Error {
  const outage = failures.map(([, error]) => error).findLast((error) => error instanceof Outage);
  if (!outage) return new Error("This browser cannot reach any node.");
  const silent = failures.flatMap(([node, error]) => (error instanceof Outage ? [] : node.name));
  if (silent.length < 2 || !leaderless.includes(outage.code)) return outage;
  const names = silent.length > 3 ? `${silent.length} nodes` : new Intl.ListFormat("en-GB").format(silent.sort());
  return new Error(`${outage.message}. It has probably lost its quorum, because ${names} did not respond.`);
}

/** A client for the public API that uses one token. */
export class Api {
  /** The nodes that did not respond to their last call, or were slow to fail. They are tried last. */
  readonly #silent = new Set<Node>();
  #edgeToken: { text: Promise<string>; askedMS: number } | undefined;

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

  /** Returns the nodes that may be sent the token itself. */
  #trusted(): SiteNode[] {
    if (!this.can("admin")) return this.site.nodes;
    const unsafe = whyUnsafeForAdmins(this.site);
    if (unsafe) throw new Refusal(unsafe, "not_here");
    return this.site.nodes.filter(isVoter);
  }

  /** Returns a copy of an administrator's token that voters reject. */
  #tokenForEdges(): Promise<string> {
    if (this.#edgeToken && Date.now() - this.#edgeToken.askedMS < edgeTokenMS) return this.#edgeToken.text;
    const text = this.any("TrustService/Login", { withEdgeToken: true }).then(({ edgeToken }) => edgeToken);
    this.#edgeToken = { text, askedMS: Date.now() };
    text.catch(() => {
      this.#edgeToken = undefined;
    });
    return text;
  }

  async at<P extends Name>(
    node: SiteNode,
    procedure: P,
    request: Partial<Procedures[P][0]>,
    limitMS = 1500,
  ): Promise<Procedures[P][1]> {
    const isTrusted = this.#trusted().includes(node);
    const token = isTrusted ? this.token : await this.#tokenForEdges();
    const response = await fetch(`${node.url}/edgereel.v1.${procedure}`, {
      method: "POST",
      headers: { "Content-Type": "application/json", Authorization: `Bearer ${token}` },
      body: JSON.stringify(request),
      signal: AbortSignal.timeout(limitMS),
    }).catch(() => undefined);
    const answer = await response?.json().catch(() => undefined);
    this.#silent[answer ? "delete" : "add"](node);
    if (answer && response?.ok) return answer;
    if (!answer?.message) throw new Error(`${node.name} did not respond`);
    const message = String(answer.message);
    const [, effect, code = "", text = message] = /^(\w+): (\w+): (.*)/s.exec(message) ?? [];
    if (isTrusted && code === "token_expired") this.onEnded?.("the token has expired");
    if (isTrusted && code === "token_revoked") this.onEnded?.("the token was revoked");
    throw effect === "not_applied" ? new Refusal(text, code, answer.details?.[0]?.debug?.hint) : new Outage(text, code);
  }

  /** The node that served the page comes first. It is probably the nearest, and it runs the page's release. */
  #rank(node: Node): number {
    if (this.#silent.has(node)) return 2;
    return node.url === location.origin ? 0 : 1;
  }

  /** Tries the nodes in turn until one returns a result or a Refusal. */
  async any<P extends Name>(procedure: P, request: Partial<Procedures[P][0]>): Promise<Procedures[P][1]> {
    // A node waits up to 10 s for the analytics service, and almost as long for the registry.
    const limitMS = /^ReportService|MoveRelease$|AdjustJackpot$/.test(procedure) ? 12_000 : 6000;
    const beganMS = performance.now();
    const failures: [Node, unknown][] = [];
    for (const node of this.#trusted().toSorted((a, b) => this.#rank(a) - this.#rank(b))) {
      try {
        return await this.at(node, procedure, request, limitMS);
      } catch (error) {
        if (error instanceof Refusal) {
          error.afterUnknown = failures.length > 0;
          throw error;
        }
        failures.push([node, error]);
        if (error instanceof Outage && performance.now() - beganMS > explainedMS) {
          this.#silent.add(node);
          break;
        }
      }
    }
    throw causeOf(failures);
  }

  /** Calls all nodes and returns the responses that arrive in time. It throws if no call succeeds. */
  async each<P extends Name>(procedure: P): Promise<Procedures[P][1][]> {
    const nodes = servedByEdges.includes(procedure) ? this.site.nodes : this.#trusted();
    const all = await Promise.allSettled(nodes.map((node) => this.at(node, procedure, {})));
    const answers = all.flatMap((one) => (one.status === "fulfilled" ? [one.value] : []));
    if (answers.length > 0) return answers;
    const errors = all.map((one) => (one as PromiseRejectedResult).reason);
    throw errors.find((error) => error instanceof Refusal) ?? causeOf(nodes.map((n, i) => [n, errors[i]]));
  }

  node(name: string): SiteNode {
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
