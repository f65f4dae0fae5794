{{- if .Values.monitoring.podMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- include "tideline.metadata" . | nindent 2 }}
    {{- with .Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "tideline.selector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: http
      path: /metrics
      interval: 15s
      relabelings:
        # The alerts need a job for each cluster, whose name begins with "tideline".
        - targetLabel: job
          replacement: tideline/{{ .Release.Namespace }}/{{ include "tideline.name" . }}
        # A pod keeps its name, but not its address.
        - targetLabel: instance
          sourceLabels: [__meta_kubernetes_pod_name]
      {{- if not .Values.tls.disabled }}
      scheme: https
      tlsConfig:
        # Prometheus calls addresses, and all pods show the same certificate.
        serverName: {{ include "tideline.name" . }}-0.{{ include "tideline.domain" . }}
        ca:
          secret:
            name: {{ .Values.tls.secret | quote }}
            key: ca.crt
      authorization:
        credentials:
          name: {{ .Values.monitoring.tokenSecret | quote }}
          key: token
      {{- end }}
{{- end }}
{{- if .Values.monitoring.alerts }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "tideline.metadata" . | nindent 2 }}
    {{- with .Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  groups:
    {{- (fromYaml .Values.monitoring.alerts).groups | required "monitoring.alerts has no groups of rules; give the file with --set-file" | toYaml | nindent 4 }}
{{- end }}
