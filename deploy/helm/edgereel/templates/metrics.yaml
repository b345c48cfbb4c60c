{{- if .Values.metrics.scrapeConfig }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-scrape
  labels: {{- include "edgereel.labels" . | nindent 4 }}
data:
  scrape.yaml: |
    scrape_configs:
      - job_name: {{ printf "%s/%s/%s" .Release.Namespace .Release.Name .Values.region | quote }}
        scrape_interval: 15s
        kubernetes_sd_configs:
          - {role: pod, namespaces: {names: [{{ quote .Release.Namespace }}]}}
        relabel_configs: {{- include "edgereel.relabelings" . | nindent 10 }}
{{- end }}
{{- if .Values.metrics.podMonitor }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ .Release.Name }}
  labels: {{ merge dict (.Values.metrics.podMonitorLabels | default dict) (include "edgereel.labels" . | fromYaml) | toJson }}
spec:
  selector:
    matchLabels:
      app.kubernetes.io/instance: {{ quote .Release.Name }}
  podMetricsEndpoints:
    - port: admin
      interval: 15s
      relabelings: {{- include "edgereel.relabelings" . | replace "source_labels:" "sourceLabels:" | replace "target_label:" "targetLabel:" | nindent 8 }}
{{- end }}
