{{- include "trestle.addDefaults" . -}}
{{- $pods := list }}
{{- range until (int .Values.nodes) }}
{{- $pods = append $pods (printf "%s-%d.%s-nodes.%s.svc" $.Release.Name . $.Release.Name $.Release.Namespace) }}
{{- end -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "trestle.labels" . | nindent 4 }}
data:
  trestle.conf: |
{{ include "trestle.configuration" . | indent 4 }}
  # The list is not in the checksum of the StatefulSet, where a change in the number of nodes would restart all pods.
  node.conf: |
    trestle.cluster { peers = {{ toJson $pods }}, secret-file = tls.key }
    include required("trestle.conf")
  pods: |
{{ join "\n" $pods | indent 4 }}
  {{- range $number, $site := .Values.sites }}
  {{ $.Release.Name }}-{{ $number }}.site: {{ printf "%v\n" $site | quote }}
  {{- end }}
  pod: |
{{ .Files.Get "pod" | indent 4 }}
