{{/*
Returns the backup's settings as JSON: the plan's target, its port, the name of the Secret
and the drill's values. The result is empty if there is no backup.
*/}}
{{- define "edgereel.backup" -}}
{{- $values := .Values.backup -}}
{{- $target := ((fromYaml .Values.plan).backup).target | default dict -}}
{{- if not $target.url -}}
  {{- if or $values.secret $values.drill.identitySecret -}}
    {{- fail "backup values are set, but the plan has no backup.target" -}}
  {{- end -}}
  {}
{{- else -}}
  {{- if not (hasPrefix "s3://" (lower $target.url)) -}}
    {{- fail "plan: backup.target.url must begin with s3://, because the pods share no directory" -}}
  {{- end -}}
  {{- if or (include "edgereel.region" . | fromJson).voters $values.drill.identitySecret -}}
    {{- range compact (list $target.credentials_file $target.ca_file) -}}
      {{- if not (and $values.secret (eq (dir .) "/etc/edgereel-backup")) -}}
        {{- fail (printf "the pods cannot read %s; put the file into the Secret backup.secret, and name it /etc/edgereel-backup/%s in the plan" . (base .)) -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
  {{- if and $values.secret (not (or $target.credentials_file $target.ca_file)) -}}
    {{- fail "backup.secret is unused; set backup.target.credentials_file in the plan" -}}
  {{- end -}}
  {{- $endpoint := urlParse ($target.endpoint | default "https://") -}}
  {{- $port := regexFind ":[0-9]+$" $endpoint.host | trimPrefix ":" | default (ternary "80" "443" (eq $endpoint.scheme "http")) -}}
  {{- toJson (dict "target" $target "port" $port "secret" $values.secret "to" $values.egressTo "drill" $values.drill) -}}
{{- end -}}
{{- end -}}

{{/* The NetworkPolicy rule that leads to the target. The argument is edgereel.backup. */}}
{{- define "edgereel.backupEgress" -}}
- ports: [{port: {{ .port }}, protocol: TCP}]
  {{- with .to }}
  to: {{ toJson . }}
  {{- end }}
{{- end -}}
