import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { State } from "../common/parts";
import { messageOf } from "../common/site";
import { Refusal } from "./api";

const maxReasonBytes = 256;

/** A request that is ready to be sent. Sending it again has no further effect. */
export interface Prepared {
  question: string;
  send: () => Promise<string>;
}

interface Props {
  title: string;
  /** Builds the request from the form's fields and an idempotency key. It throws if a field is invalid. */
  prepare: (field: (name: string) => string, key: string) => Prepared;
  onClose: (result: string) => void;
  children?: ComponentChildren;
}

/** The ledger counts bytes, of which most letters outside ASCII take two or three. */
function checkReason(reason: string): void {
  const { read } = new TextEncoder().encodeInto(reason, new Uint8Array(maxReasonBytes));
  if (read < reason.length) throw new Error(`The reason is too long. Only its first ${read} characters fit.`);
}

function explain(cause: unknown): string {
  if (!(cause instanceof Refusal && cause.code === "signature_missing")) return messageOf(cause);
  return `${cause.message}. The console cannot sign, so ask someone who has the brand's signing key.`;
}

/** A form that asks for a reason and a confirmation. If the outcome is unknown, it retries the identical request. */
export function Change({ title, prepare, onClose, children }: Props) {
  const [prepared, setPrepared] = useState<Prepared>();
  const [sending, setSending] = useState(false);
  const [unknown, setUnknown] = useState(false);
  const [error, setError] = useState("");
  const review = (event: SubmitEvent) => {
    event.preventDefault();
    const data = new FormData(event.target as HTMLFormElement);
    const field = (name: string) => String(data.get(name) ?? "").trim();
    try {
      checkReason(field("reason"));
      setPrepared(prepare(field, `console-${crypto.randomUUID()}`));
      setError("");
    } catch (cause) {
      setError(messageOf(cause));
    }
  };
  const failed = (cause: unknown) => {
    // A refusal describes only its own attempt.
    const refused = cause instanceof Refusal && !cause.afterUnknown && !unknown;
    setSending(false);
    setUnknown(!refused);
    setError(`${refused ? "Not applied" : "The outcome is unknown, and it is safe to retry"}: ${explain(cause)}`);
    if (refused) setPrepared(undefined);
  };
  const send = () => {
    setSending(true);
    prepared?.send().then(onClose, failed);
  };
  return (
    <form class="change" aria-label={title} onSubmit={review}>
      <fieldset class="row" disabled={Boolean(prepared)}>
        <legend>{title}</legend>
        {children}
        <label>
          Reason <input name="reason" size={28} maxLength={200} autocomplete="off" required />
        </label>
        <button type="submit">Review</button>
      </fieldset>
      <p role="alert">
        <b class="prose">{prepared?.question}</b>
        {error && <State tone="held">{error}</State>}
      </p>
      <div class="row">
        {prepared && (
          <button type="button" disabled={sending} onClick={send}>
            {unknown ? "Retry" : "Confirm"}
          </button>
        )}
        <button type="button" disabled={sending} onClick={() => onClose("")}>
          {unknown ? "Close" : "Cancel"}
        </button>
      </div>
    </form>
  );
}
