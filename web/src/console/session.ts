// A session is a token in a tab's storage. Ending it forgets the token, but does not revoke it.

import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import type { Site } from "../common/site";
import { Api } from "./api";

const idleMinutes = 15;
const idleNotice = `You were signed out after ${idleMinutes} minutes without activity.`;
const inputs = ["pointerdown", "pointermove", "keydown", "wheel"];

/** Identifies a token in the storage that all tabs share. */
const markOf = (token: string) => token.slice(-12);

// Timers stop while a computer sleeps or a tab is closed, so the time of the last input is stored.
function noteInput(): void {
  sessionStorage.setItem("console-input", String(Date.now()));
  localStorage.setItem("console-used", markOf(sessionStorage.getItem("console") ?? ""));
}

const idleMS = () => Date.now() - Number(sessionStorage.getItem("console-input"));
const isIdle = () => idleMS() >= idleMinutes * 60_000;

/** A tab gives its token to a new one only this soon after an input, which is when a link was opened from it. */
const shareMS = 30_000;
const answerMS = 3000;

/** Signs a new tab in with the token that was used last. Other tabs may be signed in for another brand. */
function useOtherTabs(keep: (token: string) => void): void {
  useLayoutEffect(() => {
    const channel = new BroadcastChannel("console");
    const stored = () => sessionStorage.getItem("console");
    const answerByMS = stored() === null ? performance.now() + answerMS : 0;
    channel.onmessage = ({ data: token }: MessageEvent<string>) => {
      const own = stored();
      const usedLast = own && markOf(own) === localStorage.getItem("console-used");
      if (!token && usedLast && idleMS() < shareMS) channel.postMessage(own);
      if (token && stored() === null && performance.now() < answerByMS) keep(token);
    };
    if (answerByMS) channel.postMessage("");
    return () => channel.close();
  }, []);
}

// All tabs see the end of the last token that was signed out, even one that the Back button restores later.
const wasSignedOut = (token: string) => localStorage.getItem("console-ended") === markOf(token);

/** Removes and returns the token that a brand's sign-in page has posted, if any. It ends an earlier session. */
export function takePostedToken(): string {
  const meta = document.querySelector<HTMLMetaElement>("meta[name=token]");
  if (!meta) return "";
  meta.remove();
  // This drops the form's data from the history entry, which a reload would otherwise post again.
  history.replaceState(null, "", location.href);
  sessionStorage.setItem("console", "");
  return meta.content;
}

function resume(site: Site) {
  if (wasSignedOut(sessionStorage.getItem("console") ?? "")) sessionStorage.setItem("console", "");
  const stored = sessionStorage.getItem("console");
  if (!stored || !isIdle()) return { token: stored ?? site.demo?.token ?? "", notice: "" };
  sessionStorage.setItem("console", "");
  return { token: "", notice: idleNotice };
}

/** `keep("")` signs out. `notice` says why the last session ended by itself. */
export function useSession(site: Site) {
  const [{ token, notice }, setState] = useState(() => resume(site));
  const keep = (next: string, why = "") => {
    if (!next && !why) localStorage.setItem("console-ended", markOf(token));
    if (next && wasSignedOut(next)) localStorage.removeItem("console-ended");
    sessionStorage.setItem("console", next);
    noteInput();
    setState({ token: next, notice: why });
  };
  useOtherTabs(keep);
  const onEnded = (why: string) => {
    if (sessionStorage.getItem("console") === token) keep("", `You were signed out: ${why}.`);
  };
  const api = useMemo(() => new Api(site, token, onEnded), [token]);
  useLayoutEffect(() => {
    if (!token || token === site.demo?.token) return;
    const onInput = () => (isIdle() ? keep("", idleNotice) : noteInput());
    const timer = setInterval(() => isIdle() && keep("", idleNotice), 1000);
    // The Back button can restore this page with its memory, after a later page has ended the session.
    const onShow = () => setState(resume(site));
    addEventListener("pageshow", onShow);
    addEventListener("storage", onShow);
    for (const name of inputs) addEventListener(name, onInput, { capture: true, passive: true });
    return () => {
      clearInterval(timer);
      removeEventListener("pageshow", onShow);
      removeEventListener("storage", onShow);
      for (const name of inputs) removeEventListener(name, onInput, { capture: true });
    };
  }, [token]);
  return { api, notice, keep };
}
