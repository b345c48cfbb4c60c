import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";

/** The dialog's return value after its button has closed it. */
const chosen = "chosen";

interface Props {
  title: string;
  children: ComponentChildren;
  /** Further buttons and links. */
  actions?: ComponentChildren;
  /** The label and handler of the button that closes the dialog. */
  close?: [string, () => void] | undefined;
  /** Whether only that button runs the handler. Otherwise Escape and a phone's Back button do too. */
  needsChoice?: boolean;
}

/** A modal dialog. Its title takes the focus, so that a key press meant for Spin does not dismiss it. */
export function Dialog({ title, children, actions, close, needsChoice }: Props) {
  const dialog = useRef<HTMLDialogElement>(null);
  const open = () => {
    dialog.current?.showModal();
    dialog.current?.querySelector("h2")?.focus();
  };
  useLayoutEffect(open, []);
  // The close event comes a frame later, so a reload could otherwise lose the answer.
  const choose = () => {
    dialog.current?.close(chosen);
    close?.[1]();
  };
  const closed = () => {
    if (!dialog.current || dialog.current.returnValue === chosen) return;
    if (close && !needsChoice) close[1]();
    else open();
  };
  return (
    <dialog ref={dialog} aria-label={title} onClose={closed}>
      <h2 tabIndex={-1}>{title}</h2>
      {children}
      <div class="row">
        {actions}
        {close && (
          <button type="button" onClick={choose}>
            {close[0]}
          </button>
        )}
      </div>
    </dialog>
  );
}
