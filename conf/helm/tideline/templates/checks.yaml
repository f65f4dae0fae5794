{{- /* Refuses what values.schema.json cannot express or explain. Renders nothing. */}}

{{- if not (regexMatch "^[a-z][a-z0-9-]{0,51}$" (include "tideline.name" .)) }}
  {{- fail (printf "the release is named %s, or fullnameOverride is, but its services and pods need a letter and then at most 51 of a-z, 0-9 and -" (include "tideline.name" .)) }}
{{- end }}

{{- if not .Values.image.repository }}
  {{- fail "image.repository is empty; build conf/Containerfile, and push the image to your registry" }}
{{- end }}

{{- with .Values.tls }}
  {{- if not (or .disabled .secret) }}
    {{- fail "tls.secret is empty; name a secret with the files of `tideline certs create --shared`, or set tls.disabled" }}
  {{- else if and .disabled (or .secret .publicSecret) }}
    {{- fail (printf "tls.disabled is true, but tls names the secret %s; remove one" (or .secret .publicSecret)) }}
  {{- end }}
{{- end }}

{{- if and .Values.monitoring.podMonitor (not (or .Values.tls.disabled .Values.monitoring.tokenSecret)) }}
  {{- fail "monitoring.tokenSecret is empty, but a secured node shows its metrics only for a token" }}
{{- end }}

{{- $own := include "tideline.settings" . | fromYaml | keys | concat (list "cluster.bootstrap" "network.bind_address" "node.data_directory") }}
{{- range $key, $value := include "tideline.furtherSettings" . | fromYaml }}
  {{- if has $key $own }}
    {{- fail (printf "settings.%s is %v, but the chart sets it; see values.yaml" $key $value) }}
  {{- end }}
{{- end }}

{{- with dig "backup" "target" "" .Values.settings }}
  {{- if not (hasPrefix "s3://" .) }}
    {{- fail (printf "settings.backup.target is %s, a folder that would be lost with its pod; use s3://, or backup.claim" .) }}
  {{- end }}
{{- end }}

{{- /* A removed node exits, so a ready pod is still a member. `helm template` looks nothing up. */}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "tideline.name" .) }}
  {{- range untilStep (int $.Values.replicas) (int .spec.replicas) 1 }}
    {{- $pod := printf "%s-%d" (include "tideline.name" $) . }}
    {{- range lookup "v1" "Pod" $.Release.Namespace $pod | dig "status" "conditions" list }}
      {{- if and (eq .type "Ready") (eq .status "True") }}
        {{- fail (printf "replicas is %v, but %s still serves; first run `tideline node remove %s`" $.Values.replicas $pod $pod) }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
