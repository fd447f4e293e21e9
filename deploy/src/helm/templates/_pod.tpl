{{/* The settings that the containers of a pod share. */}}
{{- define "trestle.container" -}}
image: {{ required "image: where was the image uploaded to?" .Values.image | quote }}
{{- with .Values.imagePullPolicy }}
imagePullPolicy: {{ . }}
{{- end }}
{{- with .Values.securityContext }}
securityContext: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{- define "trestle.environment" -}}
- {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
- {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
- {name: ADDRESS, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
{{- if .Values.zones }}
# The value is empty if Kubernetes has not copied the label from the host to the pod.
- {name: ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
{{- end }}
{{- end }}

{{- define "trestle.resources" -}}
{{- $memory := dig "limits" "memory" (dig "requests" "memory" .Values.memory .Values.resources) .Values.resources }}
{{- $defaults := dict "requests" (dict "cpu" .Values.cpu "memory" $memory) "limits" (dict "memory" $memory) }}
{{- toYaml (mergeOverwrite $defaults .Values.resources) }}
{{- end }}

{{- define "trestle.affinity" -}}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "trestle.selector" . | fromYaml)) }}
{{- $required := dict "requiredDuringSchedulingIgnoredDuringExecution" (list $term) }}
{{- $preferred := dict "preferredDuringSchedulingIgnoredDuringExecution" (list (dict "weight" 100 "podAffinityTerm" $term)) }}
{{- $affinity := deepCopy .Values.affinity }}
{{- toYaml (set $affinity "podAntiAffinity" ($affinity.podAntiAffinity | default (ternary $required $preferred .Values.hostNetwork))) }}
{{- end }}

{{/* Kubernetes refuses to change the volumes of an existing StatefulSet. */}}
{{- define "trestle.storageSize" -}}
{{- $size := "32Gi" }}
{{- if .Release.IsUpgrade }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- $size = (first .spec.volumeClaimTemplates).spec.resources.requests.storage }}
{{- end }}
{{- end }}
{{- .Values.storage.size | default $size }}
{{- end }}

{{/* The name of the PriorityClass that the chart creates, if any. It contains the value, which Kubernetes cannot change. */}}
{{- define "trestle.ownPriorityClass" -}}
{{- if and .Values.priority (not .Values.priorityClassName) }}
{{- printf "trestle.%s.%s.%d" .Release.Namespace .Release.Name (int .Values.priority) }}
{{- end }}
{{- end }}
