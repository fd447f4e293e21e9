apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "trestle.labels" . | nindent 4 }}
data:
  trestle.conf: |
{{ include "trestle.configuration" . | indent 4 }}
  # The list is not in the StatefulSet, where a change in the number of nodes would restart all pods.
  pods: |
{{- range until (int .Values.nodes) }}
    {{ $.Release.Name }}-{{ . }}.{{ $.Release.Name }}-nodes.{{ $.Release.Namespace }}.svc
{{- end }}
  {{- range $number, $site := .Values.sites }}
  {{ $.Release.Name }}-{{ $number }}.site: {{ printf "%v\n" $site | quote }}
  {{- end }}
  pod: |
{{ .Files.Get "pod" | indent 4 }}
