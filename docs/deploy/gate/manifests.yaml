# A gate that keeps its data on its own volume. More replicas need the settings store and bucket.
# See docs/guides/containers.md.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: gate
spec:
  replicas: 1
  serviceName: gates
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {app.kubernetes.io/name: dcann-gate}
  template:
    metadata:
      labels: {app.kubernetes.io/name: dcann-gate}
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
      containers:
        - name: dcann
          image: dcann
          args: [gate]
          env: &env
            - {name: DCANN_CONFIG, value: /etc/dcann/gate.yaml}
            - {name: STATE_DIRECTORY, value: /var/lib/dcann-revocations} # for the marker file that keeps it from starting as a new gate
            - {name: DCANN_TRUSTED_PROXIES, value: 10.0.0.0/8} # where the pods of your ingress controller are
          ports:
            - {name: http, containerPort: 7430}
            - {name: monitor, containerPort: 7431}
          startupProbe:
            httpGet: {path: /livez, port: monitor}
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: {path: /livez, port: monitor}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: monitor}
            periodSeconds: 2
            timeoutSeconds: 2
          resources: # no limit of processors: it would stall the server
            requests: {cpu: 500m, memory: 1Gi}
            limits: {memory: 1Gi}
          securityContext: &restricted
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: settings, mountPath: /etc/dcann, readOnly: true}
            - {name: data, mountPath: /var/lib/dcann}
            - {name: revocations, mountPath: /var/lib/dcann-revocations}
        - name: backup # also runs the operator's commands, such as a restore
          image: dcann
          args: [gate, backup, --every=24h, --journal-every=1m, --keep=7]
          envFrom: [{secretRef: {name: backups}}]
          env: *env
          resources:
            requests: {cpu: 50m, memory: 128Mi}
            limits: {memory: 1Gi}
          securityContext: *restricted
          volumeMounts:
            - {name: settings, mountPath: /etc/dcann, readOnly: true}
            - {name: data, mountPath: /var/lib/dcann}
            - {name: revocations, mountPath: /var/lib/dcann-revocations}
      volumes:
        - name: settings
          projected:
            defaultMode: 288 # 0440
            sources:
              - configMap: {name: settings}
              - secret: {name: keys}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 200Gi}
    - metadata: {name: revocations} # must outlive the data: choose a class on other disks
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 1Gi}
---
# With one replica, a drain of its machine is an outage. This budget makes the drain wait until you delete the pod.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: gate
spec:
  minAvailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {app.kubernetes.io/name: dcann-gate}
---
# Each pod, for Prometheus.
apiVersion: v1
kind: Service
metadata:
  name: gates
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: dcann-gate}
  ports:
    - {name: monitor, port: 7431, targetPort: monitor}
---
apiVersion: v1
kind: Service
metadata:
  name: gate
spec:
  selector: {app.kubernetes.io/name: dcann-gate}
  ports:
    - {name: http, port: 80, targetPort: http}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: gate
spec:
  # ingressClassName: nginx # required unless your cluster has a default class: see kubectl get ingressclass
  tls:
    - {hosts: [vault.example], secretName: public-certificate}
  rules:
    - host: vault.example
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: {name: gate, port: {name: http}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: gate
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: dcann-gate}
  policyTypes: [Ingress]
  ingress:
    - from: [{namespaceSelector: {matchLabels: {dcann-access: proxy}}}]
      ports: [{port: http}]
    - from: [{namespaceSelector: {matchLabels: {dcann-access: monitor}}}]
      ports: [{port: monitor}]
