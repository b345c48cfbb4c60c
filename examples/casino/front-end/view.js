/** The page's elements, by id. */
export const ui = Object.fromEntries([...document.querySelectorAll("[id]")].map((element) => [element.id, element]));

export const pause = (timeMS) => new Promise((resolve) => setTimeout(resolve, timeMS));

/** The reels before the first spin. They show no win. */
const sample = ["sun ice ring", "moon giant probe", "portal comet rock", "dish ring sun", "ice moon giant"];

export function drawReels(grid = sample.map((reel) => reel.split(" "))) {
  const cell = (symbol) => Object.assign(document.createElement("span"), { className: symbol, textContent: symbol });
  ui.reels.replaceChildren(...grid.flat().map(cell));
  ui.reels.ariaLabel = grid.map((reel, i) => `Reel ${i + 1}: ${reel.join(", ")}.`).join(" ");
}

/** A confirmation works only after this time, so that a double tap cannot give it. */
const armAfterMS = 600;

/**
 * Shows a message and waits for the player. It returns true if they pressed the button labelled `confirm`. After a
 * final message, the only way is to the lobby. With `needsChoice`, Escape does not close the message.
 */
export function notify(text, { final = false, confirm = "", cashier = false, needsChoice = false } = {}) {
  const dialog = document.querySelector("dialog");
  ui.notice.textContent = text;
  ui.cashier.hidden = !cashier;
  Object.assign(ui.continue, { hidden: final, textContent: confirm ? "Cancel" : "Continue" });
  Object.assign(ui.confirm, { hidden: !confirm, textContent: confirm, disabled: true });
  const arming = setTimeout(() => ui.confirm.removeAttribute("disabled"), armAfterMS);
  ui.continue.onclick = () => dialog.close("continued");
  ui.confirm.onclick = () => dialog.close("confirmed");
  dialog.returnValue = "";
  dialog.showModal();
  ui.notice.focus(); // a key press meant for Spin must not dismiss the message
  dialog.scrollTop = 0;
  return new Promise((resolve) => {
    dialog.onclose = () => {
      const unanswered = needsChoice && !dialog.returnValue;
      if (final || unanswered) dialog.showModal();
      else resolve(dialog.returnValue === "confirmed");
    };
  }).finally(() => clearTimeout(arming));
}
