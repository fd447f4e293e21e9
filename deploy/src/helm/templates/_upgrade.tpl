{{/*
Fails if the pods of this StatefulSet cannot be replaced one at a time, because that needs feature level 11. The chart and the image
can have different versions, and the first charts had no version label. Helm cannot ask for the level, so an unfinished rollout of
1.5.0 counts as too low. If a member that is down keeps the level low, the first new pod refuses to start.
*/}}
{{- define "trestle.requireSupportedUpgrade" -}}
{{- $chart := dig "metadata" "labels" "app.kubernetes.io/version" "0.0.0" . }}
{{- $image := (first .spec.template.spec.containers).image }}
{{- $isOlder := or (semverCompare "<1.5.0-0" $chart) (regexMatch ":(0[.][123]|1[.][0-4])[.]0([-@].*)?$" $image) }}
{{- $isRolling := ne (dig "status" "currentRevision" "" .) (dig "status" "updateRevision" "" .) }}
{{- $pods := max (int .spec.replicas) (int (dig "status" "replicas" 0 .)) }}
{{- if and (or $isOlder (and $isRolling (semverCompare "<1.6.0-0" $chart))) (gt $pods 1) }}
{{- $reason := ternary "the pods run a release before 1.5.0" "the last rollout is unfinished, so a pod may run a release before 1.5.0" $isOlder }}
{{- fail (printf "Nothing was changed: a rolling upgrade to this release needs feature level 11, but %s. Either run 1.5.0 in all pods first, until \"xmpp cluster status\" shows that level. Or take a backup, run \"kubectl scale statefulset %s --namespace %s --replicas=0\", wait until all pods have ended, and upgrade again with the new image. Helm 4 then needs --force-conflicts." $reason .metadata.name .metadata.namespace) }}
{{- end }}
{{- end }}
