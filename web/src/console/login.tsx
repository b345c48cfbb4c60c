import { useEffect, useState } from "preact/hooks";
import { State } from "../common/parts";
import { messageOf, type Site } from "../common/site";
import { Api, Refusal } from "./api";

/** Validates a token with a call that the brand's access policy covers. */
async function check(api: Api): Promise<void> {
  // It may be an administrator's token with a stray character, so no node is asked.
  if (api.roles.length === 0) throw new Error("that is not a token. Paste all of it, and nothing else.");
  try {
    if (api.can("auditor", "admin")) await api.any("ClusterService/Status", {});
    else if (api.can("studio")) await api.any("StudioService/ListReleases", { pageReleases: 1 });
    else await api.any("BrandService/ListBrands", {});
  } catch (error) {
    if (!(error instanceof Refusal && error.code === "signature_missing")) throw error;
    throw new Error(
      `${error.message}, and the console cannot sign. Use a token that cannot move money, such as one with the role support.`,
    );
  }
}

/** A token from `cluster issue-token --login` starts with addresses and certificates, which a browser does not need. */
const accessToken = (text: string) => text.replace(/\s/g, "").split(".").slice(-3).join(".");

interface Props {
  site: Site;
  notice: string;
  takePosted: () => string | undefined;
  onToken: (token: string) => void;
}

export function Login({ site, notice, takePosted, onToken }: Props) {
  const [posted] = useState(takePosted);
  const [error, setError] = useState(notice);
  const signIn = (text: string) => {
    const token = accessToken(text);
    check(new Api(site, token)).then(
      () => onToken(token),
      (cause) => setError(`Not signed in: ${messageOf(cause)}`),
    );
  };
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    signIn(String(new FormData(event.target as HTMLFormElement).get("token")));
  };
  useEffect(() => {
    if (posted) signIn(posted);
  }, []);
  if (posted && !error)
    return (
      <main class="narrow">
        <h1>Signing in …</h1>
      </main>
    );
  return (
    <main class="narrow">
      <h1>Sign in to {site.cluster}</h1>
      <p class="quiet">
        Open the console from your brand's own sign-in page, or create a token with{" "}
        <code>edgereel cluster issue-token</code>. Its roles determine what you can see. The token is stored only in
        this tab and in those that you open from it.
      </p>
      {site.servedBy === "edge" && (
        <p>
          <State tone="held">An edge serves this page, so do not paste an administrator's token here.</State>
        </p>
      )}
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
