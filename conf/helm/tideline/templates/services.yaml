apiVersion: v1
kind: Service
metadata:
  {{- include "tideline.metadata" . | nindent 2 }}
  annotations: {{ toJson .Values.serviceAnnotations }}
spec:
  type: {{ .Values.serviceType }}
  selector:
    {{- include "tideline.selector" . | nindent 4 }}
  ports:
    {{- range $name, $port := include "tideline.clientPorts" . | fromYaml }}
    - name: {{ $name }}
      port: {{ $port }}
    {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "tideline.name" . }}-nodes
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "tideline.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # A node becomes ready only after the others have reached it.
  publishNotReadyAddresses: true
  selector:
    {{- include "tideline.selector" . | nindent 4 }}
  ports:
    - name: grpc
      port: 7420
    - name: raft
      port: 7421
