{{- /* Each voter has its own StatefulSet, because pods in one set would share Secrets and zones. */}}
{{- $voters := (include "edgereel.region" . | fromJson).voters }}
{{- $labels := printf "%s\napp.kubernetes.io/component: voter" (include "edgereel.labels" .) }}
{{- range $voters }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .name }}
  labels: {{- $labels | nindent 4 }}
spec:
  replicas: 1
  serviceName: {{ $.Release.Name }}
  podManagementPolicy: Parallel
  {{- /* Kubernetes does not know which voters of other regions are down. */}}
  updateStrategy: {type: OnDelete}
  selector:
    matchLabels: {{- $labels | nindent 6 }}
      edgereel/node: {{ quote .node }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
        edgereel/node: {{ quote .node }}
    spec:
      {{- include "edgereel.pod" (dict "root" $ "values" $.Values.voters "nodes" (list .) "backupSecret" $.Values.backup.secret "reports" (include "edgereel.reports" $ | fromJson)) | nindent 6 }}
      {{- with $.Values.voters.restoreImage }}
      {{- /* The node's image has no program that could receive files. */}}
      initContainers:
        - name: restore
          image: {{ quote . }}
          {{- /* The last sleep lets the command that delivered the data exit. */}}
          command: [sh, -c, "trap 'exit 1' TERM; until [ -d data ]; do sleep 1; done; sleep 2"]
          workingDir: /var/lib/edgereel
          resources:
            requests: {{ toJson $.Values.voters.resources }}
            limits: {{ toJson $.Values.voters.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/edgereel}
      {{- end }}
      affinity:
        {{- with .zone }}
        {{- include "edgereel.zones" (list .) | nindent 8 }}
        {{- end }}
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
            - topologyKey: {{ . }}
              labelSelector:
                matchLabels: {{- $labels | nindent 18 }}
            {{- end }}
      tolerations:
        {{- /* A host that has lost its control plane may still vote. */}}
        - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 3600}
        - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 3600}
        {{- range $.Values.voters.tolerations }}
        - {{ toJson . }}
        {{- end }}
  {{- include "edgereel.claim" $.Values.voters.storage | nindent 2 }}
{{- end }}
{{- if $voters }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}-voter
  labels: {{- $labels | nindent 4 }}
spec:
  maxUnavailable: {{ .Values.voters.maxUnavailable }}
  {{- /* No voter is ready while there is no leader. Evicting one then would make it harder to regain a quorum. */}}
  unhealthyPodEvictionPolicy: IfHealthyBudget
  selector:
    matchLabels: {{- $labels | nindent 6 }}
{{- end }}
