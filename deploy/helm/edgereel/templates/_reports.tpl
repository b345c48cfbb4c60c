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
  {{- if not (or $values.url ($values.config).tls) -}}
    {{- fail "reports need analytics.config.tls, because voters send their secret only over HTTPS; see docs/reference/analytics.md#kubernetes" -}}
  {{- end -}}
  {{- $url := $values.url | default (printf "https://%s-analytics:9480" .Release.Name) -}}
  {{- $parts := urlParse $url -}}
  {{- if and (ne $parts.scheme "https") (not (has $parts.hostname (list "localhost" "127.0.0.1" "::1"))) -}}
    {{- fail "analytics.url must begin with https://, because voters send their secret only over HTTPS" -}}
  {{- end -}}
  {{- $port := regexFind ":[0-9]+$" $parts.host | trimPrefix ":" | default (ternary "80" "443" (eq $parts.scheme "http")) -}}
  {{- toJson (dict "url" $url "port" $port "secret" $values.reportSecret) -}}
{{- end -}}
{{- end -}}
