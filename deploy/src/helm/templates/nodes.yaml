{{/* The pods. This is indented as in the StatefulSet below. */}}
{{- define "trestle.podTemplate" }}
    metadata:
      labels: {{- merge (include "trestle.selector" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      annotations:
        # A node reads its configuration only at startup, so a change must restart the pods, one at a time.
        checksum/configuration: {{ print (include "trestle.configuration" .) (.Files.Get "pod") .Values.sites | sha256sum | quote }}
        kubectl.kubernetes.io/default-container: trestle
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      {{- range $name, $value := pick .Values "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" "serviceAccountName" }}
      {{- if $value }}
      {{ $name }}: {{ toJson $value }}
      {{- end }}
      {{- end }}
      {{- with include "trestle.ownPriorityClass" . }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- if .Values.hostNetwork }}
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      {{- end }}
      affinity: {{- include "trestle.affinity" . | nindent 8 }}
      {{- if .Values.zones }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: {{ ternary "DoNotSchedule" "ScheduleAnyway" .Values.requireZoneSpread }}
          labelSelector:
            matchLabels: {{- include "trestle.selector" . | nindent 14 }}
      {{- end }}
      automountServiceAccountToken: false
      {{- with .Values.podSecurityContext }}
      securityContext: {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: trestle
          {{- include "trestle.container" . | nindent 10 }}
          command: [/bin/sh, /etc/trestle/pod, node]
          env:
            {{- include "trestle.environment" . | nindent 12 }}
            # A restarted pod has a new address, and by default Java caches the old one for 30 s.
            - {name: TRESTLE_JAVA_OPTS, value: {{ print "-XX:MaxRAMPercentage=50 -Dsun.net.inetaddr.ttl=2 " .Values.javaOptions | trim | quote }}}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - {name: client, containerPort: 5222}
            - {name: component, containerPort: 5223}
            - {name: server, containerPort: 5269}
            - {name: cluster, containerPort: 5290}
            - {name: https, containerPort: 8443}
            - {name: turn, containerPort: 3478, protocol: UDP}
          # A node with a large state needs minutes to start.
          startupProbe:
            httpGet: {path: /health/live, port: https, scheme: HTTPS}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 180
            terminationGracePeriodSeconds: 90
          readinessProbe:
            httpGet: {path: /health/member, port: https, scheme: HTTPS}
            periodSeconds: 5
            timeoutSeconds: 5
          livenessProbe:
            httpGet: {path: /health/live, port: https, scheme: HTTPS}
            periodSeconds: 20
            timeoutSeconds: 10
            failureThreshold: 6
            terminationGracePeriodSeconds: 90
          lifecycle:
            preStop: {exec: {command: [/bin/sh, /etc/trestle/pod, stop]}}
          resources: {{- include "trestle.resources" . | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/trestle}
            - {name: tmp, mountPath: /tmp}
            - {name: configuration, mountPath: /etc/trestle}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
        {{- if .Values.bridge.enabled }}
        - name: bridge
          {{- include "trestle.container" . | nindent 10 }}
          command: [/bin/sh, /etc/trestle/pod, bridge]
          env:
            {{- include "trestle.environment" . | nindent 12 }}
            - {name: TRESTLE_JAVA_OPTS, value: -Dsun.net.inetaddr.ttl=2}
          resources: {{- toYaml .Values.bridge.resources | nindent 12 }}
          volumeMounts:
            # The bridge gets its configuration through the node's console socket.
            - {name: data, mountPath: /var/lib/trestle, readOnly: true}
            - {name: bridge-tmp, mountPath: /tmp}
            - {name: configuration, mountPath: /etc/trestle}
        {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        {{- if .Values.bridge.enabled }}
        - {name: bridge-tmp, emptyDir: {}}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        - name: configuration
          projected:
            defaultMode: 0440
            sources:
              - configMap: {name: {{ .Release.Name }}}
              - secret: {name: {{ include "trestle.certificate" . }}}
{{- end }}
{{- include "trestle.addDefaults" . -}}
{{- $pod := include "trestle.podTemplate" . -}}
{{- $strategy := .Values.updateStrategy | default "RollingUpdate" -}}
{{- if .Release.IsUpgrade }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- include "trestle.requireSupportedUpgrade" . }}
{{- $isUnchanged := and (eq (dig "metadata" "annotations" "checksum/pod" "" .) (sha256sum $pod)) (eq .spec.updateStrategy.type $strategy) }}
{{- if and (eq $strategy "RollingUpdate") (not $isUnchanged) }}
{{- $pods := list }}
{{- range until (int .spec.replicas) }}
{{- $pods = append $pods (lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" $.Release.Name .)) }}
{{- end }}
{{- include "trestle.requireQuorumInRollout" (dict "release" $.Release "pods" $pods "hasDefaultStrategy" (not (dig "metadata" "annotations" "checksum/pod" "" .))) }}
{{- end }}
{{- end }}
{{- end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "trestle.labels" . | nindent 4 }}
  annotations:
    # The next upgrade learns from this whether it replaces the pods.
    checksum/pod: {{ sha256sum $pod | quote }}
spec:
  serviceName: {{ .Release.Name }}-nodes
  replicas: {{ .Values.nodes }}
  # Pods start in parallel, because the first one bootstraps a cluster only after it has reached the others.
  podManagementPolicy: Parallel
  updateStrategy:
    type: {{ $strategy }}
    {{- if eq $strategy "RollingUpdate" }}
    # With a partition, a pod that the operator deletes during a rollout gets the new template.
    rollingUpdate: {partition: 0}
    {{- else }}
    rollingUpdate: null
    {{- end }}
  selector:
    matchLabels: {{- include "trestle.selector" . | nindent 6 }}
  template: {{- $pod }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.class }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ include "trestle.storageSize" . }}
---
# Kubernetes may evict only one pod at a time when it drains hosts. The budget counts members rather than replicas, so it also holds
# after "kubectl scale".
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "trestle.labels" . | nindent 4 }}
spec:
  minAvailable: {{ sub (int .Values.nodes) 1 }}
  selector:
    matchLabels: {{- include "trestle.selector" . | nindent 6 }}
