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

/** Shows a message and waits until the player continues. After a final message, the only way is to the lobby. */
export function notify(text, final = false) {
  const dialog = document.querySelector("dialog");
  ui.notice.textContent = text;
  ui.continue.hidden = final;
  ui.continue.onclick = () => dialog.close();
  dialog.showModal();
  ui.notice.focus(); // a key press meant for Spin must not dismiss the message
  return new Promise((resolve) => {
    dialog.onclose = final ? () => dialog.showModal() : resolve;
  });
}
