// The lobby's side of the messages in docs/reference/browser.md#frame-messages. It runs before the frame loads, so it misses none.

const pause = document.getElementById("pause");
let paused = false;

addEventListener("message", ({ source, origin, data }) => {
  const frame = document.querySelector("iframe");
  if (source !== frame?.contentWindow || origin !== new URL(frame.src).origin) return;
  const send = (type) => source.postMessage({ type }, origin);
  switch (data?.type) {
    case "edgereel.ready":
      if (paused) send("edgereel.pause"); // the game has reloaded
      pause.disabled = false;
      pause.onclick = () => send(paused ? "edgereel.resume" : "edgereel.pause");
      break;
    case "edgereel.paused":
      paused = data.paused;
      pause.textContent = paused ? "Resume" : "Pause";
      break;
    case "edgereel.balance": {
      const format = new Intl.NumberFormat("en-IE", { style: "currency", currency: data.currency });
      document.getElementById("balance").textContent = data.demo ? "Demo" : format.format(`${data.balanceMinor}E-${data.exponent}`);
    }
  }
});
