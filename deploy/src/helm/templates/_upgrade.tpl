{{/*
Fails if the pods of this StatefulSet cannot be replaced one at a time, because that needs feature level 13. The chart and the image
can have different versions, and the first charts had no version label. Helm cannot ask for the level, so an unfinished rollout of
1.7.0 counts as too low. If a member that is down keeps the level low, the first new pod refuses to start.
*/}}
{{- define "trestle.requireSupportedUpgrade" -}}
{{- $chart := dig "metadata" "labels" "app.kubernetes.io/version" "0.0.0" . }}
{{- $image := (first .spec.template.spec.containers).image }}
{{- $isOlder := or (semverCompare "<1.7.0-0" $chart) (regexMatch ":(0[.][123]|1[.][0-6])[.]0([-@].*)?$" $image) }}
{{- $isRolling := ne (dig "status" "currentRevision" "" .) (dig "status" "updateRevision" "" .) }}
{{- $pods := max (int .spec.replicas) (int (dig "status" "replicas" 0 .)) }}
{{- if and (or $isOlder (and $isRolling (semverCompare "<1.8.0-0" $chart))) (gt $pods 1) }}
{{- $reason := ternary "the pods run a release before 1.7.0" "the last rollout is unfinished, so a pod may run a release before 1.7.0" $isOlder }}
{{- fail (printf "Nothing was changed: a rolling upgrade to this release needs feature level 13, but %s. Either run 1.7.0 in all pods first, until \"xmpp cluster status\" shows that level. Or take a backup, run \"kubectl scale statefulset %s --namespace %s --replicas=0\", wait until all pods have ended, and upgrade again with the new image. Helm 4 then needs --force-conflicts." $reason .metadata.name .metadata.namespace) }}
{{- end }}
{{- end }}

{{/*
Fails if a rolling update of these pods would lose the quorum. Kubernetes replaces them from the highest number down, and waits for
each one, but ignores the lower pods and the disruption budget. A pod that does not exist is empty.
*/}}
{{- define "trestle.requireQuorumInRollout" -}}
{{- $down := list }}
{{- $release := .release }}
{{- $count := len .pods }}
{{- /* A server-side apply cannot remove the default strategy of a chart that has set none. */}}
{{- $hint := ternary " (Helm 4 also needs --server-side=false this time)" "" (eq (toString .hasDefaultStrategy) "true") }}
{{- range $number, $pod := .pods }}
{{- $name := printf "%s-%d" $release.Name $number }}
{{- $isReady := false }}
{{- range dig "status" "conditions" list ($pod | default dict) }}
{{- $isReady = or $isReady (and (eq .type "Ready") (eq .status "True") (not $pod.metadata.deletionTimestamp)) }}
{{- end }}
{{- if not $isReady }}
{{- $down = append $down $name }}
{{- else if and $down (le (sub $count (add1 (len $down))) (div $count 2)) }}
{{- fail (printf "Nothing was changed: the cluster would lose its quorum, because this upgrade restarts the pods while these are not ready: %s. Repeat it when they are. If the upgrade is what repairs them, add \"--set updateStrategy=OnDelete\", which stops no pod%s, and run \"kubectl delete pod --namespace %s %s\". When all pods are ready, upgrade again with \"--set updateStrategy=RollingUpdate\"." (join ", " $down) $hint $release.Namespace (join " " $down)) }}
{{- end }}
{{- end }}
{{- end }}
