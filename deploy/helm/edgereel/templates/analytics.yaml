{{- if .Values.analytics.secret }}
{{- $values := .Values.analytics }}
{{- $name := printf "%s-analytics" .Release.Name }}
{{- /* The name label differs from the nodes', so that their Services and policy do not select these pods. */}}
{{- $labels := printf "app.kubernetes.io/name: edgereel-analytics\napp.kubernetes.io/instance: %q" .Release.Name }}
{{- $config := deepCopy ($values.config | default dict) }}
{{- range list "cluster" "admin" "listen" "report_secret" }}
  {{- if hasKey $config . }}
    {{- fail (printf "analytics.config: the chart sets %s itself; remove it" .) }}
  {{- end }}
{{- end }}
{{- range $key := list "parquet" "webhook_state" }}
  {{- with get $config $key }}
    {{- if not (hasPrefix "s3://" (lower (toString .url))) }}
      {{- fail (printf "analytics.config.%s.url must begin with s3://, because the pods keep no files" $key) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- $config = merge $config (dict "cluster" "cluster.json" "admin" "0.0.0.0:9481") }}
{{- if $values.reportSecret }}
  {{- if and (not $config.database) (gt (int $values.replicas) 1) }}
    {{- fail "analytics.replicas above 1 needs PostgreSQL as analytics.config.database" }}
  {{- end }}
  {{- $config = merge $config (dict "listen" "0.0.0.0:9480" "report_secret" (dict "file" "report.secret") "database" "/tmp/analytics.db") }}
{{- else if not $values.config }}
  {{- fail "the analytics service has nothing to do; set analytics.reportSecret, or add a sink to analytics.config" }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
data:
  analytics.yaml: {{ toJson $config | quote }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
spec:
  replicas: {{ int $values.replicas }}
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
      annotations:
        checksum/config: {{ toJson $config | sha256sum | quote }}
    spec:
      {{- include "edgereel.podSettings" (dict "root" . "values" $values) | nindent 6 }}
      {{- with $values.tolerations }}
      tolerations: {{ toJson . }}
      {{- end }}
      containers:
        - name: analytics
          image: {{ quote .Values.image }}
          args: [analytics, run, --config, /etc/edgereel-analytics/analytics.yaml]
          {{- with $values.env }}
          env: {{ toJson . }}
          {{- end }}
          ports:
            - {name: reports, containerPort: 9480, protocol: TCP}
            - {name: admin, containerPort: 9481, protocol: TCP}
          startupProbe: {httpGet: {path: /healthz, port: admin}, periodSeconds: 2, failureThreshold: 60}
          livenessProbe: {httpGet: {path: /healthz, port: admin}, periodSeconds: 10, timeoutSeconds: 5}
          readinessProbe: {httpGet: {path: /readyz, port: admin}, periodSeconds: 5, timeoutSeconds: 5}
          resources:
            requests: {{ toJson $values.resources }}
            limits: {{ toJson $values.resources }}
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            - {name: config, mountPath: /etc/edgereel-analytics, readOnly: true}
      volumes:
        - {name: tmp, emptyDir: {}}
        - name: config
          projected:
            defaultMode: 288
            sources:
              - configMap: {name: {{ $name }}}
              {{- range compact (list $values.secret $values.reportSecret) }}
              - secret: {name: {{ quote . }}}
              {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
spec:
  selector: {{- $labels | nindent 4 }}
  ports:
    - {name: reports, port: 9480, targetPort: reports}
    - {name: admin, port: 9481, targetPort: admin}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- $labels | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 9480, protocol: TCP}]
      from:
        - podSelector:
            matchLabels: {{- include "edgereel.labels" . | nindent 14 }}
              app.kubernetes.io/component: voter
        {{- range $values.reportsFrom }}
        - {{ toJson . }}
        {{- end }}
    {{- with .Values.networkPolicy.adminFrom }}
    - ports: [{port: 9481, protocol: TCP}]
      from: {{ toJson . }}
    {{- end }}
  egress:
    - ports:
        {{- range prepend (include "edgereel.region" . | fromJson).ports 53 }}
        - {port: {{ . }}, protocol: UDP}
        - {port: {{ . }}, protocol: TCP}
        {{- end }}
    {{- range $values.egress }}
    - {{ toJson . }}
    {{- end }}
{{- end }}
