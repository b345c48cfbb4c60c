import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";

interface Props {
  title: string;
  children: ComponentChildren;
  /** Further buttons and links. */
  actions?: ComponentChildren;
  /** The label and handler of the button that closes the dialog. */
  close?: [string, () => void] | undefined;
}

/** A modal dialog. Its title takes the focus, so that a key press meant for Spin does not dismiss it. */
export function Dialog({ title, children, actions, close }: Props) {
  const dialog = useRef<HTMLDialogElement>(null);
  const open = () => {
    dialog.current?.showModal();
    dialog.current?.querySelector("h2")?.focus();
  };
  useLayoutEffect(open, []);
  return (
    <dialog ref={dialog} aria-label={title} onClose={close?.[1] ?? open}>
      <h2 tabIndex={-1}>{title}</h2>
      {children}
      <div class="row">
        {actions}
        {close && (
          <button type="button" onClick={() => dialog.current?.close()}>
            {close[0]}
          </button>
        )}
      </div>
    </dialog>
  );
}
