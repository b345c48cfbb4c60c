// An edge can reuse any token that it receives, so it must never receive an administrator's.

import type { Site, SiteNode } from "../common/site";

export const isVoter = (node: SiteNode) => node.role === "voter";

/** An edge serves these calls itself. It relays the console's others to a voter, which rejects the copy for edges. */
export const servedByEdges = ["ClusterService/Status", "TelemetryService/GetTelemetry", "AuditService/GetShards"];

/** Says why an administrator must not use this page, or returns "". An edge could have changed the page's code. */
export function whyUnsafeForAdmins({ servedBy, nodes }: Site): string {
  if (servedBy === "voter") return "";
  if (!servedBy) return "the node that listed the nodes runs an older release. Open the console at an upgraded voter.";
  const voter = nodes.find(isVoter);
  const where = voter ? `at a voter, such as ${voter.url}/console` : "at a voter";
  return `an edge served this page, and must not see an administrator's token. Open the console ${where}`;
}
