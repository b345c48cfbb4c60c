import { useMemo, useState } from "preact/hooks";
import { Header } from "../common/parts";
import { usePoll } from "../common/poll";
import { type Site, start, useRoute } from "../common/site";
import { Api } from "./api";
import { Claim } from "./claim";
import { Games } from "./games";
import { Login } from "./login";
import { Money } from "./money";
import { Operations } from "./operations";
import { Outbox, outboxRoles, seamlessBrands } from "./outbox";
import { Regions } from "./regions";
import { Reports } from "./reports";
import { parseRoute } from "./route";
import type { Brand } from "./schema";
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
] as const;

function Console({ site }: { site: Site }) {
  const [token, setToken] = useState(sessionStorage.getItem("console") ?? site.demo?.token ?? "");
  const api = useMemo(() => new Api(site, token), [token]);
  const route = parseRoute(useRoute().join("/"));
  const seamless = usePoll<Brand[]>(
    token,
    (_, brands) => (brands ? 60_000 : 10_000),
    () => seamlessBrands(api),
  );
  const keep = (next: string) => {
    sessionStorage.setItem("console", next);
    setToken(next);
  };
  if (!token) return <Login site={site} onToken={keep} />;
  const allowed = pages.filter(({ roles }) => api.can(...roles));
  const isBrandStaff = api.claims.limited && !api.roles.includes("studio");
  const asked = route.page || (isBrandStaff && allowed[0]?.View !== Outbox ? "support" : "");
  const page = pages.find(({ name }) => name.toLowerCase() === asked) ?? allowed[0] ?? pages[0];
  const tabs = allowed.filter((tab) => tab.View !== Outbox || tab === page || seamless.value?.length);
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
          {site.cluster} ·{" "}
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
