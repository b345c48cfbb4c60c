{{- $backup := include "edgereel.backup" . | fromJson }}
{{- if ($backup.drill).identitySecret }}
{{- $drill := $backup.drill }}
{{- /* The name label differs from the nodes', so that their Services and policy do not select the drill. */}}
{{- $labels := printf "app.kubernetes.io/name: edgereel-drill\napp.kubernetes.io/instance: %q" .Release.Name }}
{{- if eq $drill.identitySecret (toString $backup.secret) }}
  {{- fail "backup.drill.identitySecret must differ from backup.secret, which the voters can read" }}
{{- end }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ .Release.Name }}-drill
  labels: {{- $labels | nindent 4 }}
spec:
  schedule: {{ quote $drill.schedule }}
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  {{- /* The pods' logs are the reports. */}}
  successfulJobsHistoryLimit: 7
  failedJobsHistoryLimit: 7
  jobTemplate:
    spec:
      {{- /* A retry that passes would hide the failure. */}}
      backoffLimit: 0
      activeDeadlineSeconds: {{ int $drill.timeoutSeconds }}
      template:
        metadata:
          labels: {{- $labels | nindent 12 }}
        spec:
          restartPolicy: Never
          {{- include "edgereel.podSettings" (dict "root" . "values" $drill) | nindent 10 }}
          {{- with $drill.tolerations }}
          tolerations: {{ toJson . }}
          {{- end }}
          containers:
            - name: drill
              image: {{ quote .Values.image }}
              args:
                - backup
                - drill
                - {{ printf "--target=%s" $backup.target.url | quote }}
                {{- range $key := list "endpoint" "region" "credentials_file" "ca_file" "iam_role" }}
                {{- with get $backup.target $key }}
                - {{ printf "--%s=%v" (replace "_" "-" $key) . | quote }}
                {{- end }}
                {{- end }}
                - {{ printf "--cluster-id=%v" (required "the plan has no cluster" (fromYaml .Values.plan).cluster) | quote }}
                - --identity=/etc/edgereel-drill/backup-key.txt
                - --work-dir=/tmp
                {{- range $drill.args }}
                - {{ quote . }}
                {{- end }}
              {{- with $drill.env }}
              env: {{ toJson . }}
              {{- end }}
              {{- $resources := merge (dict "ephemeral-storage" $drill.scratchSize) $drill.resources }}
              resources:
                requests: {{ toJson $resources }}
                limits: {{ toJson $resources }}
              terminationMessagePolicy: FallbackToLogsOnError
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL]}
              volumeMounts:
                - {name: scratch, mountPath: /tmp}
                - {name: identity, mountPath: /etc/edgereel-drill, readOnly: true}
                {{- if $backup.secret }}
                - {name: backup, mountPath: /etc/edgereel-backup, readOnly: true}
                {{- end }}
          volumes:
            - {name: scratch, emptyDir: {}}
            - {name: identity, secret: {secretName: {{ quote $drill.identitySecret }}, defaultMode: 288}}
            {{- with $backup.secret }}
            - {name: backup, secret: {secretName: {{ quote . }}, defaultMode: 288}}
            {{- end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}-drill
  labels: {{- $labels | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- $labels | nindent 6 }}
  policyTypes: [Ingress, Egress]
  egress:
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    {{- include "edgereel.backupEgress" $backup | nindent 4 }}
    {{- range .Values.networkPolicy.egress }}
    - {{ toJson . }}
    {{- end }}
{{- end }}
