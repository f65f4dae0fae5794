{{- if (.Values.networkPolicy).enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "tideline.metadata" . | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "tideline.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              {{- include "tideline.selector" . | nindent 14 }}
      ports:
        - port: raft
        - port: grpc
    - from: {{ .Values.networkPolicy.clients | default (list (dict "podSelector" dict)) | toJson }}
      ports:
        {{- range $name, $_ := include "tideline.clientPorts" . | fromYaml }}
        - port: {{ $name }}
        {{- end }}
{{- end }}
