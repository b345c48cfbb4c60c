{{- $region := include "edgereel.region" . | fromJson }}
{{- /* This headless Service provides the pods' DNS names and the targets for Prometheus. */}}
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "edgereel.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "edgereel.labels" . | nindent 4 }}
  ports:
    - {name: admin, port: 7444, targetPort: admin, protocol: TCP}
{{- /* Each node has its own Service, because clients and peers connect to specific nodes. */}}
{{- range concat $region.voters $region.edges }}
{{- $isIP := regexMatch "^[0-9.]+$|:" .host }}
{{- $balanced := eq $.Values.service.type "LoadBalancer" }}
{{- $annotations := merge dict (get $.Values.service.nodeAnnotations .node | default dict) $.Values.service.annotations }}
{{- if and $balanced (not $isIP) }}
  {{- $annotations = merge $annotations (dict "external-dns.alpha.kubernetes.io/hostname" .host) }}
{{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .name }}
  labels: {{- include "edgereel.labels" $ | nindent 4 }}
    edgereel/node: {{ quote .node }}
  {{- with $annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ $.Values.service.type }}
  {{- if $balanced }}
  externalTrafficPolicy: Local
  {{- end }}
  {{- if $isIP }}
  {{ ternary "loadBalancerIP" "clusterIP" $balanced }}: {{ quote .host }}
  {{- end }}
  {{- /* Voters must reach each other to elect a leader, and none is ready before that. */}}
  publishNotReadyAddresses: true
  selector: {{- include "edgereel.labels" $ | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ .pod }}
  ports:
    - {name: quic, port: {{ .port }}, targetPort: quic, protocol: UDP}
    - {name: https, port: {{ .port }}, targetPort: https, protocol: TCP}
    {{- with .browserPort }}
    - {name: browser-quic, port: {{ . }}, targetPort: browser-quic, protocol: UDP}
    - {name: browser, port: {{ . }}, targetPort: browser, protocol: TCP}
    {{- end }}
{{- end }}
