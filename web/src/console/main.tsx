import { moment } from "../common/format";
import { Header } from "../common/parts";
import { usePoll } from "../common/poll";
import { type Site, start, useRoute } from "../common/site";
import type { Api } from "./api";
import { Claim } from "./claim";
import { Games } from "./games";
import { hasJackpots, Jackpots, jackpotRoles } from "./jackpots";
import { Login } from "./login";
import { Money } from "./money";
import { Operations } from "./operations";
import { Outbox, outboxRoles, seamlessBrands } from "./outbox";
import { Regions } from "./regions";
import { Reports } from "./reports";
import { parseRoute } from "./route";
import type { Brand } from "./schema";
import { takePostedToken, useSession } from "./session";
import { Support } from "./support";
import "./console.css";

/** A page is shown if the token has one of its roles. The nodes enforce the roles on every call. */
const pages = [
  { name: "Regions", roles: ["auditor"], View: Regions },
  { name: "Operations", roles: ["cluster auditor"], View: Operations },
  { name: "Games", roles: ["studio", "admin", "cluster auditor"], View: Games },
  { name: "Support", roles: ["read-players", "reports", "auditor"], View: Support },
  { name: "Reports", roles: ["reports", "auditor", "studio"], View: Reports },
  { name: "Money", roles: ["cluster auditor", "read-players"], View: Money },
  { name: "Outbox", roles: outboxRoles, View: Outbox },
  { name: "Jackpots", roles: jackpotRoles, View: Jackpots },
] as const;

/** Names the token's holder, and the brand or studio for which it acts. */
function Holder({ api }: { api: Api }) {
  const { person, personal, limited, operator, expiresMS = 0 } = api.claims;
  const shared = limited || api.can("operator");
  return (
    <span>
      <b>{personal ? `${person} at ${operator}` : shared ? `Shared token of ${operator}` : person}</b> until{" "}
      {moment(String(expiresMS)).slice(0, -3)} UTC
    </span>
  );
}

/** It is emptied by its first use, so that signing out does not sign in again. */
const posted = [takePostedToken()];

function Console({ site }: { site: Site }) {
  const { api, notice, keep } = useSession(site);
  const { token } = api;
  const route = parseRoute(useRoute().join("/"));
  const seamless = usePoll<Brand[]>(
    token,
    (_, brands) => (brands ? 60_000 : 10_000),
    () => seamlessBrands(api),
  );
  const jackpots = usePoll<boolean>(
    token,
    (_, has) => (has === undefined ? 10_000 : 60_000),
    () => hasJackpots(api),
  );
  if (!token) return <Login site={site} notice={notice} takePosted={() => posted.pop()} onToken={keep} />;
  const allowed = pages.filter(({ roles }) => api.can(...roles));
  const isBrandStaff = api.claims.limited && !api.roles.includes("studio");
  const home = api.can("reports") && !api.can("read-players") ? "reports" : "support";
  const asked = route.page || (isBrandStaff && allowed[0]?.View !== Outbox ? home : "");
  const page = pages.find(({ name }) => name.toLowerCase() === asked) ?? allowed[0] ?? pages[0];
  const unused = [!seamless.value?.length && "Outbox", !jackpots.value && "Jackpots"];
  const tabs = allowed.filter((tab) => tab === page || !unused.includes(tab.name));
  return (
    <>
      <Header>
        <nav>
          {tabs.map(({ name }) => (
            <a key={name} href={`#${name.toLowerCase()}`} aria-current={name === page.name && "page"}>
              {name}
            </a>
          ))}
          {site.demo && <a href="/">Play</a>}
        </nav>
        <span class="quiet">
          <Holder api={api} /> · {site.cluster} ·{" "}
          <button type="button" class="link" onClick={() => keep("")}>
            Sign out
          </button>
        </span>
      </Header>
      <main>
        {allowed.includes(page) ? (
          <page.View api={api} route={route} />
        ) : (
          <Claim promise={page.name} tone="none">
            This page needs a token with the role {page.roles.join(" or ")}.
          </Claim>
        )}
      </main>
    </>
  );
}

void start((site) => <Console site={site} />);
