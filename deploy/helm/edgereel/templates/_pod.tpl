{{/* The settings of every pod. "root" is the chart's context, and "values" is the role's values. */}}
{{- define "edgereel.podSettings" -}}
serviceAccountName: {{ .root.Release.Name }}
automountServiceAccountToken: false
{{- /* The variables for a Service named edgereel-... could be mistaken for node.yaml overrides. */}}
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
  {{- /* Otherwise each start makes the keys on the volume group-readable, and the node rejects them. */}}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- end -}}

{{/*
The pod specification that voters and edges share. Besides "root" and "values", it takes
"nodes", which lists the nodes that the pod may run, and for a voter "backupSecret"
and "reports".
*/}}
{{- define "edgereel.pod" -}}
{{- $browsers := (first .nodes).browserPort -}}
{{ include "edgereel.podSettings" . }}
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
      {{- if $browsers }}
      - {name: EDGEREEL_BROWSER_ADDRESS, value: "0.0.0.0:8443"}
      {{- end }}
      {{- with .reports }}
      - {name: EDGEREEL_ANALYTICS_URL, value: {{ quote .url }}}
      - {name: EDGEREEL_ANALYTICS_SECRET_FILE, value: /etc/edgereel-reports/report.secret}
      {{- /* The Secret may have the service's certificate. The system's CAs come from a file, and stay. */}}
      {{- if not (contains "SSL_CERT_DIR" (toJson $.values.env)) }}
      - {name: SSL_CERT_DIR, value: "/etc/ssl/certs:/etc/edgereel-reports"}
      {{- end }}
      {{- end }}
      {{- range .values.env }}
      {{- if has .name (list "POD_NAME" "EDGEREEL_DATA" "EDGEREEL_ADDRESSES_PUBLIC" "EDGEREEL_ADDRESSES_ADMIN") }}
        {{- fail (printf "env: the chart sets %s itself; remove it from env" .name) }}
      {{- end }}
      - {{ toJson . }}
      {{- end }}
    ports:
      - {name: quic, containerPort: 7443, protocol: UDP}
      - {name: https, containerPort: 7443, protocol: TCP}
      - {name: admin, containerPort: 7444, protocol: TCP}
      {{- if $browsers }}
      - {name: browser-quic, containerPort: 8443, protocol: UDP}
      - {name: browser, containerPort: 8443, protocol: TCP}
      {{- end }}
    {{- /* Allow an hour to replay a long log. Only readiness depends on other nodes. */}}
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
      {{- if $browsers }}
      - {name: browser, mountPath: /etc/edgereel-browser, readOnly: true}
      {{- end }}
      {{- range .nodes }}
      - {name: {{ .name }}, mountPath: /etc/edgereel/{{ .pod }}, readOnly: true}
      {{- end }}
      {{- if .backupSecret }}
      - {name: backup, mountPath: /etc/edgereel-backup, readOnly: true}
      {{- end }}
      {{- if .reports }}
      - {name: reports, mountPath: /etc/edgereel-reports, readOnly: true}
      {{- end }}
volumes:
  {{- /* A voter must start even if these two Secrets are missing. */}}
  {{- with .reports }}
  - {name: reports, secret: {secretName: {{ quote .secret }}, defaultMode: 288, optional: true}}
  {{- end }}
  {{- with .backupSecret }}
  - {name: backup, secret: {secretName: {{ quote . }}, defaultMode: 288, optional: true}}
  {{- end }}
  - {name: tmp, emptyDir: {}}
  {{- if $browsers }}
  - {name: browser, secret: {secretName: {{ (first .nodes).browserSecret }}, defaultMode: 288}}
  {{- end }}
  {{- /* Mount every file of each Secret. 288 is the mode 0440. */}}
  {{- range .nodes }}
  - {name: {{ .name }}, secret: {secretName: {{ .name }}, defaultMode: 288}}
  {{- end }}
{{- end -}}

{{/* A volume claim that outlives the pod and the release. The argument is a role's storage values. */}}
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
