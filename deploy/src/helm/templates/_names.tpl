{{- define "trestle.selector" -}}
app.kubernetes.io/name: trestle
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}
{{- define "trestle.labels" -}}
{{ include "trestle.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}
{{- define "trestle.certificate" -}}
{{ .Values.certificate | default (printf "%s-certificate" .Release.Name) }}
{{- end }}
