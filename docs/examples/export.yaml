# A long-running Job that uses the Secret of shop.yaml. KICK does not restart Jobs.
apiVersion: batch/v1
kind: Job
metadata: {name: export, namespace: shop}
spec:
  template:
    spec:
      restartPolicy: Never
      terminationGracePeriodSeconds: 1
      containers:
      - name: export
        image: busybox:1
        command: [sh, -c, 'sleep 86400']
        envFrom:
        - secretRef: {name: db}
