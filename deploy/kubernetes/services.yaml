# Clients reach the nodes that are ready.
apiVersion: v1
kind: Service
metadata:
  name: harper
spec:
  selector:
    app.kubernetes.io/name: harper
  # A client that stays with one node reads what it has written, and its tokens are known there.
  sessionAffinity: ClientIP
  ports:
    - {name: operations, port: 9925}
    - {name: rest, port: 9926}
    - {name: mqtt, port: 1883}
    - {name: postgres, port: 5432}
---
# Nodes reach each other by name, also while they catch up.
apiVersion: v1
kind: Service
metadata:
  name: harper-nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: harper
  ports:
    - {name: replication, port: 9933}
