{{- /*
One StatefulSet runs the region's edges. Pod 0 is the first edge in the plan, pod 1 the
second, and so on. Each pod mounts the Secrets of all edges and selects its own by pod name.
*/}}
{{- $edges := (include "edgereel.region" . | fromJson).edges }}
{{- $labels := printf "%s\napp.kubernetes.io/component: edge" (include "edgereel.labels" .) }}
{{- if $edges }}
{{- if gt (int .Values.edges.min) (len $edges) }}
  {{- fail (printf "edges.min is %v, and the plan has %d edges in %s" .Values.edges.min (len $edges) .Values.region) }}
{{- end }}
{{- $zones := list }}
{{- range $edges }}
  {{- $zones = append $zones .zone | uniq }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}-edge
  labels: {{- $labels | nindent 4 }}
spec:
  {{- /* replicas is omitted so that an upgrade does not override the autoscaler. */}}
  serviceName: {{ .Release.Name }}
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  minReadySeconds: 10
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
    spec:
      {{- include "edgereel.pod" (dict "root" . "values" .Values.edges "nodes" $edges) | nindent 6 }}
      {{- /* If every edge has a zone, the pods are spread across those zones in any order. */}}
      {{- if not (has "" $zones) }}
      affinity: {{- include "edgereel.zones" $zones | nindent 8 }}
      {{- end }}
      topologySpreadConstraints:
        {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- $labels | nindent 14 }}
        {{- end }}
      {{- with .Values.edges.tolerations }}
      tolerations: {{ toJson . }}
      {{- end }}
  {{- include "edgereel.claim" .Values.edges.storage | nindent 2 }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: {{ .Release.Name }}-edge
  labels: {{- $labels | nindent 4 }}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: StatefulSet, name: {{ .Release.Name }}-edge}
  minReplicas: {{ .Values.edges.min }}
  maxReplicas: {{ len $edges }}
  metrics:
    - type: Resource
      resource: {name: cpu, target: {type: Utilization, averageUtilization: {{ .Values.edges.targetCPU }}}}
  behavior:
    scaleDown:
      policies: [{type: Pods, value: 1, periodSeconds: 120}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}-edge
  labels: {{- $labels | nindent 4 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- $labels | nindent 6 }}
{{- end }}
