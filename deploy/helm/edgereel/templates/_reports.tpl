{{/*
Returns as JSON what voters need to relay reports: the URL, its port and the name of the
Secret. The result is empty if reports are off.
*/}}
{{- define "edgereel.reports" -}}
{{- $values := .Values.analytics -}}
{{- if not $values.reportSecret -}}
  {{- if $values.url -}}
    {{- fail "analytics.url needs analytics.reportSecret" -}}
  {{- end -}}
  {}
{{- else -}}
  {{- if not (or $values.url $values.secret) -}}
    {{- fail "analytics.reportSecret needs analytics.secret to run the service here, or analytics.url to use another" -}}
  {{- end -}}
  {{- if eq $values.reportSecret (toString $values.secret) -}}
    {{- fail "analytics.secret must differ from analytics.reportSecret, which the voters can read" -}}
  {{- end -}}
  {{- $url := $values.url | default (printf "%s://%s-analytics:9480" (ternary "http" "https" (empty ($values.config).tls)) .Release.Name) -}}
  {{- $parts := urlParse $url -}}
  {{- $port := regexFind ":[0-9]+$" $parts.host | trimPrefix ":" | default (ternary "80" "443" (eq $parts.scheme "http")) -}}
  {{- toJson (dict "url" $url "port" $port "secret" $values.reportSecret) -}}
{{- end -}}
{{- end -}}
