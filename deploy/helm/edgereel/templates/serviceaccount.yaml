{{- /* The account has no role or token, so a node cannot read another node's Secret through the API. */}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "edgereel.labels" . | nindent 4 }}
automountServiceAccountToken: false
