import { useState } from "preact/hooks";
import { messageOf, type Site } from "../common/site";
import { Api } from "./api";

/** Validates a token by making a call that its roles allow. */
async function check(api: Api): Promise<void> {
  if (api.roles.includes("auditor")) await api.any("ClusterService/Status", {});
  else if (api.roles.includes("operator")) await api.any("OperatorService/ListOpenRounds", { limit: 1 });
  else await api.any("StudioService/ListReleases", {});
}

export function Login({ site, onToken }: { site: Site; onToken: (token: string) => void }) {
  const [error, setError] = useState("");
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const token = String(new FormData(event.target as HTMLFormElement).get("token")).trim();
    check(new Api(site, token)).then(
      () => onToken(token),
      (cause) => setError(`Not signed in: ${messageOf(cause)}`),
    );
  };
  return (
    <main class="narrow">
      <h1>Sign in to {site.cluster}</h1>
      <p class="quiet">
        Create a token with <code>edgereel cluster token</code>. Its roles determine what you can see. The token is
        stored only in this tab.
      </p>
      <form class="row" onSubmit={submit}>
        <label>
          Token <input name="token" type="password" size={32} autocomplete="off" required />
        </label>
        <button type="submit">Sign in</button>
      </form>
      <p role="alert" class="held">
        {error}
      </p>
    </main>
  );
}
