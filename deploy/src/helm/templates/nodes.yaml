apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "trestle.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-nodes
  replicas: {{ .Values.nodes }}
  # Pods start in parallel, because the first one bootstraps a cluster only after it has reached the others.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "trestle.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "trestle.labels" . | nindent 8 }}
      annotations:
        # A node reads its configuration only at startup, so a change must restart the pods, one at a time.
        checksum/configuration: {{ print (include "trestle.configuration" .) (.Files.Get "pod") .Values.sites | sha256sum | quote }}
    spec:
      # Allows time to drain sessions and calls to other nodes, and then to shut down.
      terminationGracePeriodSeconds: 120
      {{- if .Values.hostNetwork }}
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      {{- end }}
      affinity:
        podAntiAffinity:
          {{- if .Values.hostNetwork }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "trestle.labels" . | nindent 18 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "trestle.labels" . | nindent 20 }}
          {{- end }}
      {{- if .Values.zones }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: {{ ternary "DoNotSchedule" "ScheduleAnyway" .Values.requireZoneSpread }}
          labelSelector:
            matchLabels: {{- include "trestle.labels" . | nindent 14 }}
      {{- end }}
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 5222
        runAsGroup: 5222
        fsGroup: 5222
        # Otherwise every start makes the node's keys readable by the group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: trestle
          image: {{ required "image: where was the image uploaded to?" .Values.image | quote }}
          command: [/bin/sh, /etc/trestle/pod]
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: ADDRESS, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            {{- if .Values.zones }}
            # The value is empty if Kubernetes has not copied the label from the host to the pod.
            - {name: ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
            {{- end }}
            # A restarted pod has a new address, and by default Java caches the old one for 30 s.
            - {name: TRESTLE_JAVA_OPTS, value: "-XX:MaxRAMPercentage=50 -Dsun.net.inetaddr.ttl=2"}
          ports:
            - {name: client, containerPort: 5222}
            - {name: component, containerPort: 5223}
            - {name: server, containerPort: 5269}
            - {name: cluster, containerPort: 5290}
            - {name: https, containerPort: 8443}
            - {name: turn, containerPort: 3478, protocol: UDP}
          readinessProbe:
            httpGet: {path: /health/member, port: https, scheme: HTTPS}
            periodSeconds: 5
          livenessProbe:
            httpGet: {path: /health/live, port: https, scheme: HTTPS}
            initialDelaySeconds: 60
            periodSeconds: 20
            failureThreshold: 6
          {{- if gt (int .Values.nodes) 1 }}
          # A single node is not drained, because no other node can take over.
          lifecycle:
            preStop: {exec: {command: [trestle, node, drain, --wait, 60s]}}
          {{- end }}
          resources:
            requests: {cpu: {{ .Values.cpu }}, memory: {{ .Values.memory }}}
            limits: {memory: {{ .Values.memory }}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/trestle}
            - {name: tmp, mountPath: /tmp}
            - {name: configuration, mountPath: /etc/trestle}
      volumes:
        - {name: tmp, emptyDir: {}}
        - name: configuration
          projected:
            defaultMode: 0440
            sources:
              - configMap: {name: {{ .Release.Name }}}
              - secret: {name: {{ include "trestle.certificate" . }}}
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
            storage: {{ .Values.storage.size }}
---
# Kubernetes may evict only one pod at a time when it drains hosts.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "trestle.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "trestle.labels" . | nindent 6 }}
