{{- $browser := (fromYaml .Values.plan).browser | default dict }}
{{- $values := .Values.browser }}
{{- $region := include "edgereel.region" . | fromJson }}
{{- if $region.browsers }}
{{- range concat $region.voters $region.edges }}
  {{- if not .browserPort }}
    {{- fail (printf "plan: %s has no browser URL; give one to all nodes of a region or to none" .node) }}
  {{- end }}
{{- end }}
{{- if not (and (eq (toString $browser.cert) "/etc/edgereel-browser/tls.crt") (eq (toString $browser.key) "/etc/edgereel-browser/tls.key")) }}
  {{- fail "plan: set browser.cert and browser.key to /etc/edgereel-browser/tls.crt and /etc/edgereel-browser/tls.key" }}
{{- end }}
{{- with $browser.games_url }}
{{- /* Any ready node can serve any game. */}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $.Release.Name }}-games
  labels: {{- include "edgereel.labels" $ | nindent 4 }}
  {{- with merge dict ($values.gamesAnnotations | default dict) $.Values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ $.Values.service.type }}
  {{- if eq $.Values.service.type "LoadBalancer" }}
  externalTrafficPolicy: Local
  {{- end }}
  selector: {{- include "edgereel.labels" $ | nindent 4 }}
  ports:
    - {name: browser, port: {{ include "edgereel.httpsPort" . }}, targetPort: browser, protocol: TCP}
{{- end }}
{{- end }}
