apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "tideline.metadata" . | nindent 2 }}
data:
  tideline.yaml: |
    {{- with include "tideline.bootstrapUntil" . }}
    cluster.bootstrap: {{ quote . }}
    {{- end }}
    {{- include "tideline.configuration" . | nindent 4 }}
