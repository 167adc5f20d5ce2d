# A sweep of seeds as an indexed Job of Kubernetes (1.24 or later): each pod plays one shard.
#
#   kubectl apply -f kubernetes-job.yaml && kubectl wait --for=condition=complete --timeout=12h job/holdfast-sweep
#   kubectl apply -f kubernetes-merge.yaml && kubectl logs -f job/holdfast-merge
#
# Set the image, and a volume that all pods can mount.  For a new sweep take a new folder.
apiVersion: batch/v1
kind: Job
metadata:
  name: holdfast-sweep
spec:
  completionMode: Indexed
  # The number of shards; SHARDS below is the same.
  completions: 8
  parallelism: 8
  # Pods lost with their nodes count too.  A restarted shard loses a few seconds at most.
  backoffLimit: 100
  template:
    spec:
      restartPolicy: OnFailure
      # On SIGTERM the runs in progress end, and their results are saved.
      terminationGracePeriodSeconds: 60
      securityContext:
        # The group of the image's user, who can then write to the volume.
        fsGroup: 7001
        fsGroupChangePolicy: OnRootMismatch
      containers:
        - name: sweep
          image: registry.example.org/holdfast:0.5.0
          env:
            - name: SHARDS
              value: "8"
            - name: FOLDER
              value: /sweeps/12
            - name: CPUS
              valueFrom:
                resourceFieldRef:
                  resource: limits.cpu
          # Kubernetes sets JOB_COMPLETION_INDEX in every pod of an indexed Job, from 0.
          command: ["/bin/sh", "-c"]
          args:
            - >-
              exec holdfast-sim sweep --shard "$JOB_COMPLETION_INDEX/$SHARDS" --out "$FOLDER"
              --scenario swarm --seed 1 --seeds 100000 --jobs "$CPUS"
          resources:
            requests:
              cpu: "1"
              memory: 512Mi
            limits:
              cpu: "1"
              memory: 1Gi
          volumeMounts:
            - name: sweeps
              mountPath: /sweeps
      volumes:
        - name: sweeps
          persistentVolumeClaim:
            # accessModes: [ReadWriteMany]
            claimName: holdfast-sweeps
