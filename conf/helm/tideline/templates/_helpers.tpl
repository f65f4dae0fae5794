{{/* Of the StatefulSet, its pods and services. */}}
{{- define "tideline.name" -}}
{{ tpl (.Values.fullnameOverride | default "") . | default .Release.Name }}
{{- end }}

{{- define "tideline.selector" -}}
app.kubernetes.io/name: tideline
app.kubernetes.io/instance: {{ include "tideline.name" . | quote }}
{{- end }}

{{- define "tideline.labels" -}}
{{ include "tideline.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* Ends with the labels, so that a caller can add more. */}}
{{- define "tideline.metadata" -}}
name: {{ include "tideline.name" . | quote }}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "tideline.labels" . | nindent 2 }}
{{- end }}

{{/* The headless service. Each pod has a name below it. */}}
{{- define "tideline.domain" -}}
{{ include "tideline.name" . }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "tideline.clientPorts" -}}
grpc: 7420
http: 7422
{{- with dig "tablestore" "port" "" .Values.settings }}
tablestore: {{ . }}
{{- end }}
{{- end }}

{{/* The secrets, by their folder below /secrets. */}}
{{- define "tideline.secrets" -}}
{{- $tls := .Values.tls }}
{{- $backup := .Values.backup }}
{{- range $folder, $secret := dict "tls" $tls.secret "public-tls" $tls.publicSecret "s3" $backup.credentialsSecret "backup-key" $backup.keySecret }}
{{- if $secret }}
{{ $folder }}: {{ quote $secret }}
{{- end }}
{{- end }}
{{- end }}

{{/* The chart's own settings. None depends on `replicas`, so scaling restarts no pod. */}}
{{- define "tideline.settings" -}}
{{- $domain := include "tideline.domain" . -}}
node.id: ${POD_NAME}
node.zone: {{ ternary "${POD_ZONE}" "${POD_ZONE:-}" .Values.requireZones }}
network.advertised_address: ${POD_NAME}.{{ $domain }}
cluster.members:
  {{- range until 3 }}
  - {{ include "tideline.name" $ }}-{{ . }}={{ include "tideline.name" $ }}-{{ . }}.{{ $domain }}:7421/7420
  {{- end }}
cluster.join: {{ $domain }}:7420
grpc.port: 7420
raft.port: 7421
http.port: 7422
{{- if .Values.tls.disabled }}
security.mode: open
{{- else }}
tls.directory: /secrets/tls
tls.shared_certificate: true
{{- end }}
{{- if .Values.tls.publicSecret }}
tls.public_directory: /secrets/public-tls
{{- end }}
{{- if .Values.backup.credentialsSecret }}
backup.s3_credentials_file: /secrets/s3/credentials
{{- end }}
{{- if .Values.backup.keySecret }}
backup.key_file: /secrets/backup-key/backup.key
{{- end }}
{{- if (.Values.coldStorage).size }}
node.disks: hdd=/cold
{{- end }}
{{- if .Values.backup.claim }}
backup.target: /backups/{{ .Release.Namespace }}.{{ include "tideline.name" . }}
{{- end }}
{{- end }}

{{/* The user's settings. Empty ones are left out, because --reuse-values cannot remove a key. */}}
{{- define "tideline.furtherSettings" -}}
{{- range $section, $keys := .Values.settings }}
{{- range $key, $value := $keys }}
{{- if not (has (toJson $value) (list "null" `""`)) }}
{{ $section }}.{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* All settings whose change restarts the pods. */}}
{{- define "tideline.configuration" -}}
{{ include "tideline.settings" . }}
{{- include "tideline.furtherSettings" . }}
{{- end }}

{{/*
Until when the first pods may found a cluster; empty for never. To `helm template` each run is an installation, which
would renew the permission for ever. Only a real one can look something up, such as the secrets that Helm itself lists.
*/}}
{{- define "tideline.bootstrapUntil" -}}
{{- if .Values.bootstrapUntil }}
{{- .Values.bootstrapUntil }}
{{- else if and .Values.bootstrap .Release.IsInstall (lookup "v1" "Secret" .Release.Namespace "") }}
{{- dateInZone "2006-01-02T15:04:05Z" (dateModify "+30m" now) "UTC" }}
{{- end }}
{{- end }}
