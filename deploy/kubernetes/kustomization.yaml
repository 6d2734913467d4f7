# kubectl create secret generic harper-admin --from-literal=username=admin --from-literal=password=...
# kubectl apply -k deploy/kubernetes
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - access.yaml
  - nodes.yaml
  - services.yaml
images:
  - name: harper-dotnet
    newName: harper-dotnet # the image of the Dockerfile, in your registry
    newTag: 0.5.0
configMapGenerator:
  - name: harper-start
    files: [api.sh, probe.sh, start.sh, stop.sh, sweep.sh]
  # Any key of the configuration, as a variable. A change restarts the nodes one by one.
  - name: harper-settings
    literals:
      - LOGGING_LEVEL=warn
      # - MQTT_NETWORK_PORT=1883 # opens the port "mqtt" of the service
      # - POSTGRES_SECUREPORT=5432 # opens the port "postgres"
      - REPLICATION_ENABLEROOTCAS=false
      # The service chooses the pod, so a user must exist on all of them.
      - REPLICATION_USERSFROMPEERS=true
      - REPLICATION_USERSTOPEERS=true
