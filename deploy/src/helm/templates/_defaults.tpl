{{/*
"helm upgrade --reuse-values" replaces values.yaml with that of the installed chart, and a template cannot read the new file. These
are the defaults that the charts up to 1.0.0 lack and the templates need. ChartTest checks them against values.yaml.
*/}}
{{- define "trestle.newerDefaults" -}}
zones: true
sites: []
requireZoneSpread: false
resources: {}
javaOptions: ""
sessionAffinity: ClientIP
bridge:
  resources:
    requests: {cpu: 250m, memory: 256Mi}
    limits: {memory: 512Mi}
serviceMonitor: {interval: 30s, labels: {}}
terminationGracePeriodSeconds: 900
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 5222
  runAsGroup: 5222
  fsGroup: 5222
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
affinity: {}
podLabels: {}
{{- end }}

{{/* Completes the values of such a chart. Newer values stay as they are, because they lack only what the user has set to null. */}}
{{- define "trestle.addDefaults" -}}
{{- if not (and .Values.sessionAffinity .Values.terminationGracePeriodSeconds (hasKey .Values "javaOptions") (hasKey .Values "affinity") (hasKey .Values "resources") (hasKey .Values "bridge")) }}
{{- range $name, $value := mergeOverwrite (include "trestle.newerDefaults" . | fromYaml) (deepCopy .Values) }}
{{- $_ := set $.Values $name $value }}
{{- end }}
{{- end }}
{{- end }}
