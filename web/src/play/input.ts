// Keeps keys and clicks that were meant for something else away from the game's buttons.

import { useLayoutEffect, useRef } from "preact/hooks";

export function useSpaceBar(onPress: () => void): void {
  useLayoutEffect(() => {
    const press = (event: KeyboardEvent) => {
      if (event.key === "Enter" && event.repeat) event.preventDefault(); // a held key would keep clicking
      if (event.code !== "Space" || (event.target as Element).closest("a, button, select, dialog, .table")) return;
      if (event.ctrlKey || event.altKey || event.metaKey || event.shiftKey) return;
      event.preventDefault();
      if (!event.repeat) onPress();
    };
    addEventListener("keydown", press);
    return () => removeEventListener("keydown", press);
  });
}

/** Returns a capturing handler that drops the rest of a double click that began in the lobby or in a dialog. */
export function useStrayClickFilter(covered: boolean): (click: MouseEvent) => void {
  const clicked = useRef(false);
  if (covered) clicked.current = false;
  return (click) => {
    clicked.current ||= click.detail < 2;
    if (!clicked.current) click.stopPropagation();
  };
}
