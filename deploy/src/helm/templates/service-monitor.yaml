{{- include "trestle.addDefaults" . -}}
{{- with .Values.serviceMonitor }}
{{- if .enabled }}
{{- if not (or .networks .basicAuthSecret) }}
{{- fail "serviceMonitor: set networks or basicAuthSecret, because the nodes would refuse Prometheus" }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $.Release.Name }}
  labels: {{- merge (include "trestle.labels" $ | fromYaml) .labels | toYaml | nindent 4 }}
spec:
  # The packaged alert rules expect the job "trestle".
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: {{- include "trestle.selector" $ | nindent 6 }}
      app.kubernetes.io/component: nodes
  endpoints:
    - port: https
      scheme: https
      interval: {{ .interval }}
      {{- if .tlsConfig }}
      tlsConfig: {{- toYaml .tlsConfig | nindent 8 }}
      {{- else }}
      tlsConfig:
        serverName: {{ $.Values.domain | quote }}
        ca:
          secret: {name: {{ include "trestle.certificate" $ }}, key: tls.crt}
      {{- end }}
      {{- with .basicAuthSecret }}
      basicAuth:
        username: {name: {{ . }}, key: username}
        password: {name: {{ . }}, key: password}
      {{- end }}
{{- end }}
{{- end }}
