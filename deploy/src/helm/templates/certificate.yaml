{{- if not .Values.certificate }}
{{- $pods := printf "*.%s-nodes.%s.svc" .Release.Name .Release.Namespace }}
{{- $made := genSelfSignedCert .Values.domain nil (list .Values.domain $pods) 3650 }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "trestle.certificate" . }}
  labels: {{- include "trestle.labels" . | nindent 4 }}
  annotations:
    # Generated once at installation and kept across upgrades.
    helm.sh/hook: pre-install
type: kubernetes.io/tls
data:
  tls.crt: {{ $made.Cert | b64enc }}
  tls.key: {{ $made.Key | b64enc }}
{{- end }}
