import { useState } from "preact/hooks";
import { messageOf, type Site } from "../common/site";
import { Api, Refusal } from "./api";

/** Validates a token with a call that the brand's access policy covers. */
async function check(api: Api): Promise<void> {
  try {
    if (api.can("auditor", "admin")) await api.any("ClusterService/Status", {});
    else await api.any(api.can("studio") ? "StudioService/ListReleases" : "BrandService/ListBrands", {});
  } catch (error) {
    if (!(error instanceof Refusal && error.code === "signature_missing")) throw error;
    throw new Error(
      `${error.message}, and the console cannot sign. Use a token that cannot move money, such as one with the role support.`,
    );
  }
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
