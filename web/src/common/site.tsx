// Startup code for both pages: it reads the credentials from the URL and loads the list of nodes.

import type { Node } from "@edgereel/client";
import { type ComponentChild, render } from "preact";
import { useEffect, useState } from "preact/hooks";
import "./base.css";

export interface Demo {
  players: { player: string; wallet: string; token: string }[];
  token: string;
  kills: boolean;
}

type Role = "voter" | "edge";

/** Nodes of v0.9.0 report no roles. */
export interface SiteNode extends Node {
  readonly role?: Role;
}

export interface Site {
  cluster: string;
  nodes: SiteNode[];
  /** The role of the node that served the page. */
  servedBy?: Role;
  /** Set only by `edgereel dev` and `edgereel studio preview`. */
  demo?: Demo;
}

/**
 * Moves credentials from the URL into browser storage, so that a copied link does not leak them. Reports
 * whether the URL had any.
 */
function storeCredentials(): boolean {
  const launch = [...new URLSearchParams(location.hash.slice(1))].filter(([name]) =>
    ["key", "wallet", "token"].includes(name),
  );
  // All tabs share the key of `edgereel dev`, because the console is often opened in a second tab.
  for (const [name, value] of launch) (name === "key" ? localStorage : sessionStorage).setItem(name, value);
  if (launch.length > 0) history.replaceState(null, "", location.pathname);
  return launch.length > 0;
}

export async function askDev<T>(path: string): Promise<T> {
  const response = await fetch(`/dev/${path}`, {
    method: "POST",
    headers: { Authorization: `Bearer ${localStorage.getItem("key")}` },
  });
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

export async function start(page: (site: Site) => ComponentChild | Promise<ComponentChild>): Promise<void> {
  try {
    storeCredentials();
    addEventListener("hashchange", () => storeCredentials() && location.reload());
    const site: Site & { dev?: boolean } = await (await fetch("/nodes.json")).json();
    if (site.dev) site.demo = await askDev("demo");
    render(await page(site), document.body);
  } catch (error) {
    render(
      <main class="narrow">
        <h1>This page cannot start</h1>
        <p role="alert">{messageOf(error)}</p>
      </main>,
      document.body,
    );
  }
}

/** Returns the path segments of the URL fragment. */
export function useRoute(): string[] {
  const [hash, setHash] = useState(location.hash);
  useEffect(() => {
    const follow = () => setHash(location.hash);
    addEventListener("hashchange", follow);
    follow();
    return () => removeEventListener("hashchange", follow);
  }, []);
  return hash.slice(1).split("/");
}
