{{- define "trestle.configuration" -}}
trestle {
  domain = {{ required "domain: which XMPP domain is it to serve?" .Values.domain | quote }}
  node.name = ${POD}
  node.address = ${POD}.{{ .Release.Name }}-nodes.{{ .Release.Namespace }}.svc
  {{- with .Values.publicName }}
  node.public-name = {{ quote . }}
  {{- end }}
  {{- if .Values.zones }}
  site = ${?ZONE}
  {{- end }}
  turn.relay-address = ${ADDRESS}
  tls { key = tls.key, certificate = tls.crt }
  {{- with (.Values.serviceMonitor).networks }}
  web.monitors = {{ toJson . }}
  {{- end }}
  {{- with .Values.proxyProtocol }}
  proxy-protocol { client = {{ toJson . }}, component = {{ toJson . }}, server = {{ toJson . }}, web = {{ toJson . }} }
  {{- end }}
}
{{- with .Values.configuration }}
{{ . }}
{{- end }}
{{- end }}
