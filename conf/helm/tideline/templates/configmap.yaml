apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "tideline.metadata" . | nindent 2 }}
data:
  tideline.yaml: |
    {{- /* The permission ends by itself, so pods that lose their volumes later found no second cluster. */}}
    {{- if and .Values.bootstrap .Release.IsInstall }}
    cluster.bootstrap: {{ dateInZone "2006-01-02T15:04:05Z" (dateModify "+30m" now) "UTC" | quote }}
    {{- end }}
    {{- include "tideline.configuration" . | nindent 4 }}
