// What both pages do first: find the nodes, and take what the address carries.

import type { Node } from "@edgereel/client";
import { type ComponentChild, render } from "preact";
import { useEffect, useState } from "preact/hooks";
import "./base.css";

export interface Demo {
  players: { player: string; wallet: string; token: string }[];
  token: string;
  kills: boolean;
}

export interface Site {
  cluster: string;
  nodes: Node[];
  /** Only `edgereel dev` and `edgereel studio preview` have it. */
  demo?: Demo;
}

/** Moves secrets from the address into this tab's storage, so that a copied link has none. */
function takeLaunch(): boolean {
  const launch = [...new URLSearchParams(location.hash.slice(1))].filter(([name]) =>
    ["key", "wallet", "token"].includes(name),
  );
  // The key of dev is for all tabs: the console often stands beside the game.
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
    takeLaunch();
    addEventListener("hashchange", () => takeLaunch() && location.reload());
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

/** The parts of the address behind "#". */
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
