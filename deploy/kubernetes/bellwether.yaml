# A secured cluster of three members. README.md beside this file has the steps, and says what was tried.

# This service gives each pod its name, and is the one through which the pods find each other.
apiVersion: v1
kind: Service
metadata:
  name: bellwether-members
spec:
  clusterIP: None
  # A pod is ready only with a majority, and finds the majority by these names. So they must not wait until it is ready.
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: bellwether}
  ports:
    - {name: bellwether, port: 8001}
    - {name: dns, port: 8001, protocol: UDP}
---
# This service is for clients, and leads to ready members only.
apiVersion: v1
kind: Service
metadata:
  name: bellwether
spec:
  selector: {app.kubernetes.io/name: bellwether}
  ports:
    - {name: bellwether, port: 8001}
    - {name: dns, port: 8001, protocol: UDP}
---
# This service is for DNS. No pod is ready without a majority, but each still answers from its own copy.
apiVersion: v1
kind: Service
metadata:
  name: bellwether-dns
spec:
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: bellwether}
  ports:
    - {name: dns, port: 53, targetPort: 8001, protocol: UDP}
    - {name: dns-tcp, port: 53, targetPort: 8001}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: bellwether
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: bellwether}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: bellwether
spec:
  serviceName: bellwether-members
  replicas: 3
  # By default the second pod waits until the first is ready. After a stop of all, the first is not ready without the second.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: bellwether}
  template:
    metadata:
      labels: {app.kubernetes.io/name: bellwether}
    spec:
      terminationGracePeriodSeconds: 30
      automountServiceAccountToken: false
      # The programs read their flags from BELLWETHER_ variables, and the services above would add some, such as BELLWETHER_DNS_PORT.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app.kubernetes.io/name: bellwether}
      containers:
        - name: node
          image: bellwether
          imagePullPolicy: IfNotPresent
          # Only pod 0 may start a cluster, so pods that do not see each other yet cannot start one each.
          command:
            - sh
            - -c
            - case $POD in *-0) set -- --makeMasterOnError "$@";; esac; exec bellwether-node "$@"
            - sh
          # A pod 0 that has lost its volume has to find the others first. So --join-timeout is longer than the 30 s for which
          # CoreDNS keeps an old answer. DNS has no authentication: narrow --dns-from to your pods' network, or remove it.
          args:
            - --bind=0.0.0.0
            - --advertise=$(POD).bellwether-members.$(NAMESPACE).svc
            - --clusterip=bellwether-members.$(NAMESPACE).svc:8001
            - --join-timeout=45
            - --name=$(POD)
            - --name=bellwether
            - --name=bellwether.$(NAMESPACE)
            - --name=bellwether.$(NAMESPACE).svc
            - --name=bellwether.$(NAMESPACE).svc.cluster.local
            - --data-dir=/data/node
            - --dns-from=10.0.0.0/8
            - --dns-from=172.16.0.0/12
            - --dns-from=192.168.0.0/16
            - --dns-from=100.64.0.0/10
            - --quiet
            # README.md has the steps for a continuous backup.
            # - --bucket=s3://acme/prod
            # - --bucket-region=eu-west-1
            # - --bucket-key=/etc/bellwether-secret/backup.key
            # - --bucket-credentials=/etc/bellwether-secret/aws-credentials
          env:
            - name: POD
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            # As a variable it also serves bellwetherctl in `kubectl exec`.
            - name: BELLWETHER_SECRET
              value: /etc/bellwether-secret/cluster.secret
            # The root is read-only, and `import` and `restore --topic` write temporary files.
            - name: TMPDIR
              value: /tmp
          ports:
            - {name: bellwether, containerPort: 8001}
            - {name: dns, containerPort: 8001, protocol: UDP}
          # A node listens only when it has read its log. It gets ten minutes for that.
          startupProbe:
            httpGet: {path: /healthz, port: bellwether}
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /healthz, port: bellwether}
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /readyz, port: bellwether}
            periodSeconds: 2
          resources:
            requests: {cpu: 100m, memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
            - {name: secret, mountPath: /etc/bellwether-secret, readOnly: true}
      volumes:
        - name: tmp
          emptyDir: {}
        - name: secret
          secret: {secretName: bellwether, defaultMode: 0440}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
