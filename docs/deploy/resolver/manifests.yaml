# A resolver for the programs in this cluster. It has no Ingress, because they believe its answers. See docs/guides/containers.md.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: resolver
spec:
  replicas: 2
  serviceName: resolvers
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {app.kubernetes.io/name: dcann-resolver}
  template:
    metadata:
      labels: {app.kubernetes.io/name: dcann-resolver}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false # their variables could be taken for DCANN_* settings
      terminationGracePeriodSeconds: 60 # more than shutdown-delay and shutdown-grace together
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch # or each start would open all files to the group
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: dcann-resolver}
      containers:
        - name: dcann
          image: dcann
          args: [resolver]
          env:
            - {name: DCANN_CONFIG, value: /etc/dcann/resolver.yaml}
          ports:
            - {name: http, containerPort: 7420}
          startupProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: {path: /livez, port: http}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
          resources: # no limit of processors: it would stall the server
            requests: {cpu: 500m, memory: 1Gi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: settings, mountPath: /etc/dcann, readOnly: true}
            - {name: data, mountPath: /var/lib/dcann}
      volumes:
        - name: settings
          projected:
            defaultMode: 288 # 0440
            sources:
              - configMap: {name: settings}
  volumeClaimTemplates:
    - metadata: {name: data} # more than a cache: it shows rollbacks, and keeps evidence
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: resolver
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: dcann-resolver}
---
# Each pod, for Prometheus.
apiVersion: v1
kind: Service
metadata:
  name: resolvers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: dcann-resolver}
  ports:
    - {name: http, port: 7420, targetPort: http}
---
apiVersion: v1
kind: Service
metadata:
  name: resolver
spec:
  selector: {app.kubernetes.io/name: dcann-resolver}
  ports:
    - {name: http, port: 80, targetPort: http}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: resolver
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: dcann-resolver}
  policyTypes: [Ingress]
  ingress:
    - from: [{namespaceSelector: {matchLabels: {dcann-access: client}}}]
      ports: [{port: http}]
    - from: [{namespaceSelector: {matchLabels: {dcann-access: monitor}}}]
      ports: [{port: http}]
