apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: harper
spec:
  serviceName: harper-nodes
  replicas: 3
  # Otherwise a first pod that waits for a copy would keep its source from starting. A rollout may then stop a pod while another is down, so stop.sh guards it.
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector:
    matchLabels:
      app.kubernetes.io/name: harper
  template:
    metadata:
      labels:
        app.kubernetes.io/name: harper
    spec:
      serviceAccountName: harper
      # A service named http or replication would become the variable HTTP_PORT or REPLICATION_PORT.
      enableServiceLinks: false
      # How long stop.sh may hold a pod that the cluster cannot spare, or that hands its rows over. A usual stop takes seconds.
      terminationGracePeriodSeconds: 3600
      securityContext:
        runAsNonRoot: true
        runAsUser: 1900
        runAsGroup: 1900
        fsGroup: 1900
        # Otherwise each start would open the private keys to the group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: harper
      containers:
        - name: harper
          image: harper-dotnet
          command: [sh, /etc/harper/start.sh, harper, run]
          envFrom:
            - configMapRef: {name: harper-settings}
          env:
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - {name: NODE_HOSTNAME, value: $(POD).harper-nodes}
            - {name: NODE_NAMES, value: harper-%d.harper-nodes}
            - {name: SERVICE_ACCOUNT, value: /var/run/secrets/kubernetes.io/serviceaccount}
            - name: HDB_ADMIN_USERNAME
              valueFrom:
                secretKeyRef: {name: harper-admin, key: username}
            - name: HDB_ADMIN_PASSWORD
              valueFrom:
                secretKeyRef: {name: harper-admin, key: password}
          ports:
            - {name: operations, containerPort: 9925}
            - {name: rest, containerPort: 9926}
            - {name: mqtt, containerPort: 1883}
            - {name: postgres, containerPort: 5432}
            - {name: replication, containerPort: 9933}
          # These two do not ask /health, which fails on purpose when an operator has set the node to Unavailable.
          startupProbe:
            exec: {command: [sh, /etc/harper/probe.sh, /]}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 450
            terminationGracePeriodSeconds: 60
          livenessProbe:
            exec: {command: [sh, /etc/harper/probe.sh, /]}
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 60
          readinessProbe:
            exec: {command: [sh, /etc/harper/probe.sh, "/ready?strict"]}
            periodSeconds: 3
            timeoutSeconds: 3
          lifecycle:
            preStop:
              exec:
                command: [sh, /etc/harper/stop.sh]
          resources:
            requests: {cpu: 250m, memory: 1Gi}
            limits: {memory: 1Gi}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: data, mountPath: /var/lib/harper}
            - {name: tmp, mountPath: /tmp}
            - {name: start, mountPath: /etc/harper}
      volumes:
        - name: tmp
          emptyDir: {}
        - name: start
          configMap: {name: harper-start}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: harper
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: harper
