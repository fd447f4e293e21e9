apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "trestle.labels" . | nindent 4 }}
data:
  trestle.conf: |
    trestle {
      domain = {{ required "domain: which XMPP domain is it to serve?" .Values.domain | quote }}
      node.name = ${POD}
      node.address = ${POD}.{{ .Release.Name }}-nodes.{{ .Release.Namespace }}.svc
      turn.relay-address = ${ADDRESS}
      tls { key = tls.key, certificate = tls.crt }
    }
{{- with .Values.configuration }}
{{ . | indent 4 }}
{{- end }}
  # The list is not in the StatefulSet, where a change in the number of nodes would restart all pods.
  pods: |
{{- range until (int .Values.nodes) }}
    {{ $.Release.Name }}-{{ . }}.{{ $.Release.Name }}-nodes.{{ $.Release.Namespace }}.svc
{{- end }}
  pod: |
{{ .Files.Get "pod" | indent 4 }}
