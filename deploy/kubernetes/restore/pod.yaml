# An empty volume for pod 0, and a pod in which to restore a backup to that volume. ../README.md has the steps.

# The StatefulSet finds this claim by its name. Keep its spec the same as in volumeClaimTemplates.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-bellwether-0
  labels: {app.kubernetes.io/name: bellwether}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 10Gi}
---
apiVersion: v1
kind: Pod
metadata:
  name: bellwether-restore
spec:
  terminationGracePeriodSeconds: 1
  automountServiceAccountToken: false
  enableServiceLinks: false
  # The restored files must belong to the members' user.
  securityContext:
    runAsNonRoot: true
    runAsUser: 10001
    runAsGroup: 10001
    fsGroup: 10001
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: restore
      image: bellwether
      imagePullPolicy: IfNotPresent
      command: [sleep, infinity]
      env:
        - {name: TMPDIR, value: /tmp}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: data, mountPath: /data}
        - {name: tmp, mountPath: /tmp}
        - {name: secret, mountPath: /etc/bellwether-secret, readOnly: true}
  volumes:
    - name: data
      persistentVolumeClaim: {claimName: data-bellwether-0}
    - name: tmp
      emptyDir: {}
    - name: secret
      secret: {secretName: bellwether, defaultMode: 0440}
