{{/*
The relabelling rules that select the release's pods and give them the labels that the alerts
need. A node's instance is its name, so that its series continue when its pod is replaced.
*/}}
{{- define "edgereel.relabelings" -}}
{{- $pod := "__meta_kubernetes_pod" -}}
{{- $app := "__meta_kubernetes_pod_label_app_kubernetes_io" -}}
{{- $cluster := required "metrics: the plan must name its cluster" (fromYaml .Values.plan).cluster -}}
- action: keep
  source_labels: [{{ $app }}_name, {{ $app }}_instance, {{ $pod }}_container_port_name]
  regex: {{ printf "edgereel(-analytics)?;%s;admin" .Release.Name | quote }}
- {action: drop, source_labels: [{{ $pod }}_phase], regex: Failed|Succeeded}
- {target_label: job, source_labels: [{{ $app }}_name]}
- {target_label: component, source_labels: [{{ $app }}_component]}
- {target_label: cluster, replacement: {{ quote $cluster }}}
- {target_label: region, replacement: {{ quote .Values.region }}}
{{- /* An edge that was added after Prometheus read these rules goes by the name of its pod. */}}
- {target_label: node, source_labels: [{{ $pod }}_name]}
- {target_label: node, source_labels: [{{ $pod }}_label_edgereel_node], regex: (.+)}
{{- range (include "edgereel.region" . | fromJson).edges }}
- {target_label: node, source_labels: [{{ $pod }}_name], regex: {{ quote .pod }}, replacement: {{ quote .node }}}
{{- end }}
- {target_label: instance, source_labels: [node]}
{{- end -}}
