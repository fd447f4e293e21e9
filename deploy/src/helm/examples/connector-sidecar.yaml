# A call bridge of your own with the connector as a sidecar. The bridge connects to 127.0.0.1:5347, and that connection stays open
# while nodes fail or restart. It needs Kubernetes 1.29 or later. Create the Secret first:
#
#   kubectl exec calls-0 -- trestle connector init cb1 --output /tmp/connector.conf
#   kubectl cp calls-0:/tmp/connector.conf connector.conf
#   kubectl create secret generic connector --from-file=connector.conf
apiVersion: apps/v1
kind: Deployment
metadata:
  name: cb1
spec:
  replicas: 1
  # Two instances of one call bridge must not run at the same time.
  strategy: {type: Recreate}
  selector:
    matchLabels: {app.kubernetes.io/name: cb1}
  template:
    metadata:
      labels: {app.kubernetes.io/name: cb1}
    spec:
      securityContext: {fsGroup: 5222}
      initContainers:
        # This restart policy makes a sidecar, which starts before the bridge and stops after it.
        - name: connector
          restartPolicy: Always
          image: REGISTRY/trestle:TAG
          args: [connector, --config, /etc/trestle/connector.conf]
          env:
            - {name: STATE_DIRECTORY, value: /var/lib/trestle}
            # A restarted node has a new address, and by default Java caches the old one for 30 s.
            - {name: TRESTLE_JAVA_OPTS, value: -Dsun.net.inetaddr.ttl=2}
          resources:
            requests: {cpu: 250m, memory: 192Mi}
            limits: {memory: 192Mi}
          securityContext:
            runAsNonRoot: true
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: connector-configuration, mountPath: /etc/trestle}
            - {name: connector-state, mountPath: /var/lib/trestle}
            - {name: connector-tmp, mountPath: /tmp}
      containers:
        - name: bridge
          image: YOUR-BRIDGE
      volumes:
        - name: connector-configuration
          secret: {secretName: connector, defaultMode: 0440}
        - {name: connector-state, emptyDir: {}}
        - {name: connector-tmp, emptyDir: {}}
