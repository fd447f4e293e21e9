{{/*
Fails if the pods of this StatefulSet cannot be replaced one at a time, because a release forms a cluster only with the previous
one. The chart and the image can have different versions, and the first charts had no version label.
*/}}
{{- define "trestle.requireSupportedUpgrade" -}}
{{- $chart := dig "metadata" "labels" "app.kubernetes.io/version" "0.0.0" . }}
{{- $image := (first .spec.template.spec.containers).image }}
{{- $isOlder := or (semverCompare "<1.3.0-0" $chart) (regexMatch ":(0[.][123]|1[.][012])[.]0([-@].*)?$" $image) }}
{{- $pods := max (int .spec.replicas) (int (dig "status" "replicas" 0 .)) }}
{{- if and $isOlder (gt $pods 1) }}
{{- fail (printf "Nothing was changed: the pods run a release before 1.3.0, with which this release forms no cluster. Take a backup, run \"kubectl scale statefulset %s --namespace %s --replicas=0\", wait until all pods have ended, and upgrade again with the new image. Helm 4 then needs --force-conflicts." .metadata.name .metadata.namespace) }}
{{- end }}
{{- end }}
