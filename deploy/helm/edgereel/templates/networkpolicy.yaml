apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "edgereel.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "edgereel.labels" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 7443, protocol: UDP}, {port: 7443, protocol: TCP}]
    {{- if (include "edgereel.region" . | fromJson).browsers }}
    - ports: [{port: 8443, protocol: UDP}, {port: 8443, protocol: TCP}]
    {{- end }}
    {{- /* A rule with an empty `from` would let everybody in. */}}
    {{- with .Values.networkPolicy.adminFrom }}
    - ports: [{port: 7444, protocol: TCP}]
      from: {{ toJson . }}
    {{- end }}
  egress:
    - ports:
        {{- range prepend (include "edgereel.region" . | fromJson).ports 53 }}
        - {port: {{ . }}, protocol: UDP}
        - {port: {{ . }}, protocol: TCP}
        {{- end }}
    {{- range .Values.networkPolicy.egress }}
    - {{ toJson . }}
    {{- end }}
{{- $backup := include "edgereel.backup" . | fromJson }}
{{- if and $backup (include "edgereel.region" . | fromJson).voters }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}-backup
  labels: {{- include "edgereel.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "edgereel.labels" . | nindent 6 }}
      app.kubernetes.io/component: voter
  policyTypes: [Egress]
  egress: {{- include "edgereel.backupEgress" $backup | nindent 4 }}
{{- end }}
{{- with include "edgereel.reports" . | fromJson }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $.Release.Name }}-reports
  labels: {{- include "edgereel.labels" $ | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "edgereel.labels" $ | nindent 6 }}
      app.kubernetes.io/component: voter
  policyTypes: [Egress]
  egress:
    - ports: [{port: {{ .port }}, protocol: TCP}]
{{- end }}
