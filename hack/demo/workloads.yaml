# Three workloads of a shop. web and orders use the Secret db-credentials in two different
# ways; log-agent uses its own ConfigMap. On the testbed their Pods take a moment to start, so that
# there is a rollout to watch.
apiVersion: v1
kind: Secret
metadata:
  name: db-credentials
  namespace: shop
stringData:
  username: shop
  password: before
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: web-config
  namespace: shop
data:
  GREETING: hello
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: agent-config
  namespace: shop
data:
  level: info
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: shop
  labels: {app: web}
spec:
  replicas: 2
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
      annotations: {testbed.kick.dev/start-delay: 1s}
    spec:
      containers:
      - name: web
        image: shop/web:1
        envFrom:
        - configMapRef:
            name: web-config
        env:
        - name: DB_PASSWORD
          valueFrom:
            secretKeyRef:
              name: db-credentials
              key: password
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: orders
  namespace: shop
  labels: {app: orders}
spec:
  serviceName: orders
  replicas: 2
  selector:
    matchLabels: {app: orders}
  template:
    metadata:
      labels: {app: orders}
      annotations: {testbed.kick.dev/start-delay: 1s}
    spec:
      containers:
      - name: orders
        image: shop/orders:1
        volumeMounts:
        - name: db
          mountPath: /etc/db
      volumes:
      - name: db
        secret:
          secretName: db-credentials
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: log-agent
  namespace: shop
  labels: {app: log-agent}
spec:
  selector:
    matchLabels: {app: log-agent}
  template:
    metadata:
      labels: {app: log-agent}
      annotations: {testbed.kick.dev/start-delay: 1s}
    spec:
      containers:
      - name: log-agent
        image: shop/log-agent:1
        volumeMounts:
        - name: config
          mountPath: /etc/log-agent
      volumes:
      - name: config
        configMap:
          name: agent-config
