{{/*
Returns the region's voters and edges, and the ports of all nodes, as JSON. The names of a
node's Secret and Service include its role, so an edge pod cannot mount a voter's Secret
even if the plan lists that voter as an edge.
*/}}
{{- define "edgereel.region" -}}
{{- $plan := fromYaml .Values.plan -}}
{{- if not $plan.nodes -}}
  {{- fail "plan has no nodes; pass the cluster's plan file: --set-file plan=plan.yaml" -}}
{{- end -}}
{{- $found := dict "voter" list "edge" list -}}
{{- $ports := list 7443 -}}
{{- $browsers := false -}}
{{- $inArea := false -}}
{{- range $plan.nodes -}}
  {{- $node := toString .node -}}
  {{- $port := regexFind ":[0-9]+$" (toString .address) -}}
  {{- if not $port -}}
    {{- fail (printf "plan: the address of %s must have the form host:port" $node) -}}
  {{- end -}}
  {{- $ports = append $ports (trimPrefix ":" $port | atoi) -}}
  {{- if eq (toString .region) $.Values.region -}}
    {{- $inArea = or $inArea .area -}}
    {{- $votes := or (not $plan.voters) (has $node (toStrings $plan.voters)) -}}
    {{- $role := ternary "voter" "edge" $votes -}}
    {{- $name := printf "%s-%s-%s" $.Release.Name $role $node -}}
    {{- /* Labels are limited to 63 characters, and a StatefulSet appends 11 to its name. */ -}}
    {{- if not (regexMatch "^[a-z][a-z0-9-]{0,51}$" $name) -}}
      {{- fail (printf "%s is not a valid Kubernetes name; choose release and node names so that it has at most 52 lowercase letters, digits and hyphens" $name) -}}
    {{- end -}}
    {{- $one := dict "node" $node "name" $name "role" $role "port" (last $ports)
      "host" (trimSuffix $port .address | trimAll "[]")
      "zone" (ternary "" (toString .zone) (kindIs "invalid" .zone))
      "pod" (ternary (printf "%s-0" $name) (printf "%s-edge-%d" $.Release.Name (len $found.edge)) $votes) -}}
    {{- with .browser -}}
      {{- $browsers = true -}}
      {{- $_ := set $one "browserPort" (include "edgereel.httpsPort" .) -}}
      {{- /* An edge must not hold the certificate of a voter's console. */ -}}
      {{- $_ := set $one "browserSecret" (printf "%s-browser-%s" $.Release.Name (ternary (printf "voter-%s" $node) "edges" $votes)) -}}
    {{- end -}}
    {{- $_ := set $found $role (append (get $found $role) $one) -}}
  {{- end -}}
{{- end -}}
{{- if not (or $found.voter $found.edge) -}}
  {{- fail (printf "the plan has no node in region %s" .Values.region) -}}
{{- end -}}
{{- /* A cluster that has grown has many voters in each region, but each shard uses few of them. In an area, it uses one. */ -}}
{{- if and (not $inArea) (gt (len $found.voter) 2) (ge (mul 2 (len $found.voter)) (len ($plan.voters | default $plan.nodes))) -}}
  {{- fail (printf "%d nodes vote in %s, so losing that region would lose the quorum; set voters in the plan" (len $found.voter) .Values.region) -}}
{{- end -}}
{{- toJson (dict "voters" $found.voter "edges" $found.edge "ports" (uniq $ports) "browsers" $browsers) -}}
{{- end -}}

{{/* The port of an HTTPS origin. */}}
{{- define "edgereel.httpsPort" -}}
{{- regexFind ":[0-9]+$" . | trimPrefix ":" | default "443" -}}
{{- end -}}

{{/* The labels of all objects in the release. Selectors use them, so they must never change. */}}
{{- define "edgereel.labels" -}}
app.kubernetes.io/name: edgereel
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}
