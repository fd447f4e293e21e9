{{- include "trestle.addDefaults" . -}}
# Provides the DNS names of the pods, including pods that are not ready: they need the names to form the cluster.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
  labels: {{- include "trestle.labels" . | nindent 4 }}
    app.kubernetes.io/component: nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "trestle.selector" . | nindent 4 }}
  ports:
    - {name: cluster, port: 5290}
    - {name: https, port: 8443}
---
# A pod that is stopping looks this Service up to learn whether it must leave the cluster. The name is constant, so that a tool
# that does not prune leaves no outdated copy.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-last
  labels: {{- include "trestle.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: {{ .Release.Name }}-{{ sub (int .Values.nodes) 1 }}
  ports:
    - {name: cluster, port: 5290}
---
# The pods that serve and are not stopping. A pod that is stopping waits for its turn only while there are any.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-ready
  labels: {{- include "trestle.labels" . | nindent 4 }}
spec:
  clusterIP: None
  selector: {{- include "trestle.selector" . | nindent 4 }}
  ports:
    - {name: cluster, port: 5290}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "trestle.labels" . | nindent 4 }}
  {{- with .Values.serviceAnnotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service }}
  sessionAffinity: {{ .Values.sessionAffinity }}
  {{- if ne .Values.service "ClusterIP" }}
  externalTrafficPolicy: {{ .Values.externalTrafficPolicy | default "Local" }}
  {{- end }}
  selector: {{- include "trestle.selector" . | nindent 4 }}
  ports:
    - {name: client, port: 5222}
    - {name: component, port: 5223}
    - {name: server, port: 5269}
    - {name: https, port: 8443}
