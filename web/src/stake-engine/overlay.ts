// The dialogs and the status line on top of a game. A shadow root keeps them apart from the game's styles.

import type { Lobby } from "@edgereel/client/game";
import { sentences, t } from "../play/texts";
import type { Screen } from "./dialogs";

const style = `
:host { all: initial !important; }
dialog, [role=status] { font: 16px/1.5 system-ui, sans-serif; color: #f2f4f8; background: #1b1f2a; }
dialog { box-sizing: border-box; width: min(416px, 100vw - 32px); padding: 24px; border: 1px solid #4a5266; border-radius: 12px; }
dialog::backdrop { background: #000b; }
h2 { margin: 0; font-size: 20px; outline: none; }
p { margin: 8px 0 20px; white-space: pre-line; }
h2, p, button, a, span { unicode-bidi: plaintext; }
dialog div { display: flex; flex-wrap: wrap; gap: 12px; }
button, a { flex: auto; padding: 10px 16px; border: 1px solid #8791a8; border-radius: 8px; background: #2b3142; color: inherit; font: inherit; text-align: center; text-decoration: none; cursor: pointer; }
.row { flex-basis: 100%; border-color: #4a5266; text-align: start; white-space: pre-line; }
[role=status] { position: fixed; z-index: 2147483647; inset: 0 0 auto; width: fit-content; margin: auto; padding: 2px 12px; border-radius: 0 0 8px 8px; font-size: 13px; text-align: center; pointer-events: none; }
[role=status] button { display: block; margin: auto; padding: 3px 0; border: 0; background: none; color: #ffd25e; text-decoration: underline; white-space: normal; pointer-events: auto; }
[role=status]:empty { display: none; }`;

/** How often to call `showStatus`, which also puts the overlay back if the game has replaced the document. */
export const statusEveryMS = 250;
const [probeEveryMS, probeLimitMS] = [2000, 10_000];

const isPageServed = (): Promise<boolean> =>
  fetch(location.pathname, { method: "HEAD", cache: "no-store", signal: AbortSignal.timeout(probeLimitMS) }).then(
    ({ status }) => status < 500,
    () => false,
  );

function element<K extends keyof HTMLElementTagNameMap>(tag: K, fields: Partial<HTMLElementTagNameMap[K]> = {}) {
  return Object.assign(document.createElement(tag), fields);
}

export class Overlay implements Screen {
  onPots = () => {};

  readonly #host = document.createElement("edgereel-overlay");
  readonly #root = this.#host.attachShadow({ mode: "open" });
  readonly #status = element("div", { role: "status", ariaLive: "off" }); // its clock changes every second
  readonly #text = element("span");
  readonly #pots = element("button", { title: t("rules"), onclick: () => this.onPots() });
  readonly #link = element("button");
  readonly #lobby: Lobby;

  constructor(lobby: Lobby) {
    this.#lobby = lobby;
    this.#host.lang = document.documentElement.lang;
    this.#root.append(element("style", { textContent: style }), this.#status);
    // Games listen on the window. Releases still reach them, so that no key stays held.
    for (const type of ["keydown", "keypress", "pointerdown", "mousedown", "touchstart", "click"]) {
      this.#host.addEventListener(type, (event) => event.stopPropagation());
    }
  }

  get asking(): boolean {
    return this.#root.querySelector("dialog") !== null;
  }

  /** Reports whether an event that the window has captured is meant for the overlay. */
  owns(event: Event): boolean {
    return event.target === this.#host;
  }

  showStatus(items: string[], pots: string): void {
    this.#attach();
    this.#show(this.#text, items.join(" · "));
    this.#show(this.#pots, pots);
  }

  /** Ends the status line with a link. */
  showLink(textContent: string, onclick: () => void): void {
    this.#status.append(Object.assign(this.#link, { textContent, onclick }));
  }

  #show(part: HTMLElement, text: string): void {
    if (part.textContent !== text) part.textContent = text;
    if (!text) part.remove();
    else if (!part.parentNode) this.#status.insertBefore(part, this.#link.parentNode && this.#link);
  }

  ask(title: string, text: string, buttons: string[], link: "exit" | "cashier" = "exit"): Promise<number> {
    return this.choose(title, text, [], buttons, link);
  }

  /** Shows a list above the buttons. The index that it returns counts the rows first. */
  choose(title: string, text: string, rows: string[], buttons: string[], link?: "exit" | "cashier"): Promise<number> {
    const dialog = element("dialog", { ariaLabel: title });
    const heading = element("h2", { textContent: title, tabIndex: -1 });
    const row = element("div");
    // The title takes the focus, so that a key press meant for the game chooses nothing.
    const open = () => {
      dialog.showModal();
      heading.focus();
    };
    return new Promise((resolve) => {
      for (const [index, textContent] of [...rows, ...buttons].entries()) {
        const onclick = () => {
          dialog.onclose = null;
          dialog.close();
          dialog.remove();
          resolve(index);
        };
        row.append(element("button", { textContent, onclick, className: index < rows.length ? "row" : "" }));
      }
      if (link && this.#lobby.urls[link]) {
        const onclick = (click: Event) => this.#lobby.follow(link, click);
        const textContent = t(link === "exit" ? "backToLobby" : "deposit");
        row.append(element("a", { textContent, href: this.#lobby.urls[link], target: "_top", onclick }));
      }
      dialog.append(heading, element("p", { textContent: text }), row);
      dialog.onclose = open;
      this.#root.querySelector("dialog")?.remove();
      this.#root.append(dialog);
      this.#attach();
      open();
    });
  }

  /** Waits until the page can be loaded, because the browser's error page would leave the player no way back. */
  async reload(): Promise<never> {
    for (let told = false; !(await isPageServed()); told = true) {
      if (!told) void this.ask(t("loading"), sentences().unknown, []);
      await new Promise((resolve) => setTimeout(resolve, probeEveryMS));
    }
    location.reload();
    return new Promise(() => {});
  }

  /** The overlay is outside the body, whose content a game may replace. */
  #attach(): void {
    if (!this.#host.isConnected) document.documentElement?.append(this.#host);
  }
}
