{{- /*
One StatefulSet for the region's edges: pod 0 is the first in the plan, pod 1 the second.
Each has the folders of all of them, and finds its own by its name.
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
  {{- /* No replicas: an upgrade would undo what the autoscaler did. */}}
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
      {{- /* Where all edges name zones they are spread over these, in any order. */}}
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
