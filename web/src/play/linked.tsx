// The page of a round link. It shows the ledger's record of one round of any game, and has no controls for play.

import { render } from "preact";
import { roundNumberOf } from "../round/money";
import { RoundView } from "../round/view";
import { describeLinkFailure, loadLinkedRound, moneyOf } from "./linked-round";
import { t } from "./texts";

export async function startLinked(): Promise<void> {
  const loading = loadLinkedRound();
  render(<main class="linked">{t("loading")}</main>, document.body);
  const read = await loading;
  if (read.effect === "applied") {
    document.title = `${t("round")} ${roundNumberOf(read.value.round)}`;
    return render(
      <main class="linked">
        <h1>{document.title}</h1>
        <RoundView round={read.value} money={moneyOf(read.value)} />
      </main>,
      document.body,
    );
  }
  render(
    <main class="linked">
      <p role="alert">{describeLinkFailure(read)}</p>
      {read.effect === "not_applied_retryable" && (
        <button type="button" onClick={() => location.reload()}>
          {t("tryAgain")}
        </button>
      )}
    </main>,
    document.body,
  );
}
