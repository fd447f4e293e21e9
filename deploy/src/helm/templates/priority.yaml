{{- with include "trestle.ownPriorityClass" . }}
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: {{ . }}
  labels: {{- include "trestle.labels" $ | nindent 4 }}
value: {{ int $.Values.priority }}
# A pending node must not displace a media server, whose calls would end.
preemptionPolicy: Never
{{- end }}
