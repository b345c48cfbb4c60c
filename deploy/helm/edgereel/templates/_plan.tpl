{{/*
The plan as this release needs it, in JSON: the region's voters and edges, and the ports of
all nodes. A node's Secret and Service have its role in their name, so a plan that
mistakes a voter for an edge finds no Secret to mount.
*/}}
{{- define "edgereel.region" -}}
{{- $plan := fromYaml .Values.plan -}}
{{- if not $plan.nodes -}}
  {{- fail "plan has no nodes; give the file that made the cluster: --set-file plan=plan.yaml" -}}
{{- end -}}
{{- $found := dict "voter" list "edge" list -}}
{{- $ports := list 7443 -}}
{{- range $plan.nodes -}}
  {{- $node := toString .node -}}
  {{- $port := regexFind ":[0-9]+$" (toString .address) -}}
  {{- if not $port -}}
    {{- fail (printf "plan: the address of %s is no host:port" $node) -}}
  {{- end -}}
  {{- $ports = append $ports (trimPrefix ":" $port | atoi) -}}
  {{- if eq (toString .region) $.Values.region -}}
    {{- $votes := or (not $plan.voters) (has $node (toStrings $plan.voters)) -}}
    {{- $role := ternary "voter" "edge" $votes -}}
    {{- $name := printf "%s-%s-%s" $.Release.Name $role $node -}}
    {{- /* A StatefulSet adds 11 characters to its name for a label of at most 63. */ -}}
    {{- if not (regexMatch "^[a-z][a-z0-9-]{0,51}$" $name) -}}
      {{- fail (printf "%s is no name for Kubernetes; name release and node so that it has at most 52 small letters, digits and hyphens" $name) -}}
    {{- end -}}
    {{- $one := dict "node" $node "name" $name "role" $role "port" (last $ports)
      "host" (trimSuffix $port .address | trimAll "[]")
      "zone" (ternary "" (toString .zone) (kindIs "invalid" .zone))
      "pod" (ternary (printf "%s-0" $name) (printf "%s-edge-%d" $.Release.Name (len $found.edge)) $votes) -}}
    {{- $_ := set $found $role (append (get $found $role) $one) -}}
  {{- end -}}
{{- end -}}
{{- if not (or $found.voter $found.edge) -}}
  {{- fail (printf "the plan has no node in region %s" .Values.region) -}}
{{- end -}}
{{- if gt (len $found.voter) 2 -}}
  {{- fail (printf "%d nodes vote in %s, and the cluster would stop with it; list the plan's voters" (len $found.voter) .Values.region) -}}
{{- end -}}
{{- toJson (dict "voters" $found.voter "edges" $found.edge "ports" (uniq $ports)) -}}
{{- end -}}

{{/* The labels of all that belongs to the release. Selectors hold them: they never change. */}}
{{- define "edgereel.labels" -}}
app.kubernetes.io/name: edgereel
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}
