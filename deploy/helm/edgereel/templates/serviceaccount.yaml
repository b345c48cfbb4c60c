{{- /* It has no role and no token: a node cannot ask Kubernetes for another's Secret. */}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "edgereel.labels" . | nindent 4 }}
automountServiceAccountToken: false
