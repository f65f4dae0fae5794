{{- $scheme := ternary "HTTP" "HTTPS" .Values.tls.disabled }}
{{- $secrets := include "tideline.secrets" . | fromYaml -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "tideline.metadata" . | nindent 2 }}
spec:
  serviceName: {{ include "tideline.name" . }}-nodes
  replicas: {{ .Values.replicas }}
  # No pod becomes ready alone. Updates still go one by one.
  podManagementPolicy: Parallel
  minReadySeconds: {{ .Values.minReadySeconds }}
  selector:
    matchLabels:
      {{- include "tideline.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- merge (include "tideline.selector" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      annotations:
        checksum/configuration: {{ include "tideline.configuration" . | sha256sum | quote }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "tideline.name" . | quote }}
      # A service named tideline-http would set TIDELINE_HTTP_PORT to a URL, which stops the node.
      enableServiceLinks: false
      # A node hands its leaderships over and flushes.
      terminationGracePeriodSeconds: 120
      securityContext: {{ toJson .Values.podSecurityContext }}
      imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      priorityClassName: {{ toJson .Values.priorityClassName }}
      {{- if .Values.onePodPerMachine }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  {{- include "tideline.selector" . | nindent 18 }}
      {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ ternary "DoNotSchedule" "ScheduleAnyway" .Values.requireZones }}
          labelSelector:
            matchLabels:
              {{- include "tideline.selector" . | nindent 14 }}
      containers:
        - name: tideline
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [tideline, server, --config, /opt/tideline/conf/tideline.yaml]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: POD_ZONE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['topology.kubernetes.io/zone']
            # The image sets these two variables, which would override the file.
            - name: TIDELINE_NETWORK_BIND_ADDRESS
              value: {{ .Values.bindAddress | quote }}
            - name: TIDELINE_NODE_DATA_DIRECTORY
              value: /data/node
            {{- with .Values.javaOptions }}
            - name: TIDELINE_JAVA_OPTS
              value: {{ quote . }}
            {{- end }}
            {{- with .Values.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - name: raft
              containerPort: 7421
            {{- range $name, $port := include "tideline.clientPorts" . | fromYaml }}
            - name: {{ $name }}
              containerPort: {{ $port }}
            {{- end }}
          startupProbe:
            httpGet: {path: /health/live, port: http, scheme: {{ $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 900
          livenessProbe:
            httpGet: {path: /health/live, port: http, scheme: {{ $scheme }}}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /health/ready, port: http, scheme: {{ $scheme }}}
            periodSeconds: 3
            timeoutSeconds: 5
            failureThreshold: 2
          lifecycle:
            # The service needs a moment to stop sending new connections here.
            preStop:
              sleep:
                seconds: 5
          terminationMessagePolicy: FallbackToLogsOnError
          resources: {{ toJson .Values.resources }}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /data
            # The default place, so that `tideline doctor` and `tideline backup` in the pod find it too.
            - name: configuration
              mountPath: /opt/tideline/conf
              readOnly: true
            # Native libraries are unpacked here.
            - name: tmp
              mountPath: /tmp
            {{- range $folder, $_ := $secrets }}
            - name: {{ $folder }}
              mountPath: /secrets/{{ $folder }}
              readOnly: true
            {{- end }}
            {{- if .Values.backup.claim }}
            - name: backups
              mountPath: /backups
            {{- end }}
            {{- if (.Values.coldStorage).size }}
            - name: cold
              mountPath: /cold
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: configuration
          configMap:
            name: {{ include "tideline.name" . | quote }}
        - name: tmp
          emptyDir: {}
        {{- range $folder, $secret := $secrets }}
        - name: {{ $folder }}
          secret:
            secretName: {{ quote $secret }}
            defaultMode: 288 # 0440: the files belong to root and to fsGroup
        {{- end }}
        {{- with .Values.backup.claim }}
        - name: backups
          persistentVolumeClaim:
            claimName: {{ quote . }}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
    {{- if (.Values.coldStorage).size }}
    - metadata:
        name: cold
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.coldStorage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.coldStorage.size }}
    {{- end }}
