{{/*
What the pods of voters and edges have in common. It takes the chart as "root", the values
of the role as "values", and as "nodes" those that a pod of this kind can be.
*/}}
{{- define "edgereel.pod" -}}
serviceAccountName: {{ .root.Release.Name }}
automountServiceAccountToken: false
{{- /* The variables of a Service named edgereel-... could be read as keys of node.yaml. */}}
enableServiceLinks: false
terminationGracePeriodSeconds: 60
{{- with .root.Values.imagePullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- with .values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- with .values.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
securityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  {{- /* Otherwise each start opens the keys on the volume to the group, and a node refuses such keys. */}}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
containers:
  - name: node
    image: {{ quote .root.Values.image }}
    args: [node, --config, "/etc/edgereel/$(POD_NAME)/node.yaml"]
    env:
      - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
      - {name: EDGEREEL_DATA, value: /var/lib/edgereel/data}
      {{- /* The address in the plan is the Service's, not the pod's. */}}
      - {name: EDGEREEL_ADDRESSES_PUBLIC, value: "0.0.0.0:7443"}
      - {name: EDGEREEL_ADDRESSES_ADMIN, value: "0.0.0.0:7444"}
      {{- range .values.env }}
      {{- if has .name (list "POD_NAME" "EDGEREEL_DATA" "EDGEREEL_ADDRESSES_PUBLIC" "EDGEREEL_ADDRESSES_ADMIN") }}
        {{- fail (printf "env: the chart sets %s itself; leave it out" .name) }}
      {{- end }}
      - {{ toJson . }}
      {{- end }}
    ports:
      - {name: quic, containerPort: 7443, protocol: UDP}
      - {name: https, containerPort: 7443, protocol: TCP}
      - {name: admin, containerPort: 7444, protocol: TCP}
    {{- /* A long log may take an hour. Only readiness depends on other nodes. */}}
    startupProbe: {httpGet: {path: /healthz/startup, port: admin}, periodSeconds: 2, failureThreshold: 1800}
    livenessProbe: {httpGet: {path: /healthz/live, port: admin}, periodSeconds: 10, timeoutSeconds: 5}
    readinessProbe: {httpGet: {path: /healthz/ready, port: admin}, periodSeconds: 2, timeoutSeconds: 2}
    resources:
      requests: {{ toJson .values.resources }}
      limits: {{ toJson .values.resources }}
    terminationMessagePolicy: FallbackToLogsOnError
    securityContext:
      allowPrivilegeEscalation: false
      readOnlyRootFilesystem: true
      capabilities: {drop: [ALL]}
    volumeMounts:
      - {name: data, mountPath: /var/lib/edgereel}
      - {name: tmp, mountPath: /tmp}
      {{- range .nodes }}
      - {name: {{ .name }}, mountPath: /etc/edgereel/{{ .pod }}, readOnly: true}
      {{- end }}
volumes:
  - {name: tmp, emptyDir: {}}
  {{- /* Whole Secrets, whatever files a folder has. 288 is the mode 0440. */}}
  {{- range .nodes }}
  - {name: {{ .name }}, secret: {secretName: {{ .name }}, defaultMode: 288}}
  {{- end }}
{{- end -}}

{{/* A volume that outlasts pod and release. It takes the storage of a role. */}}
{{- define "edgereel.claim" -}}
persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
volumeClaimTemplates:
  - metadata: {name: data}
    spec:
      accessModes: [{{ .accessMode }}]
      {{- with .class }}
      storageClassName: {{ quote . }}
      {{- end }}
      resources: {requests: {storage: {{ .size }}}}
{{- end -}}

{{/* Keeps a pod within a list of zones. */}}
{{- define "edgereel.zones" -}}
nodeAffinity:
  requiredDuringSchedulingIgnoredDuringExecution:
    nodeSelectorTerms:
      - matchExpressions:
          - {key: topology.kubernetes.io/zone, operator: In, values: {{ toJson . }}}
{{- end -}}
