# Merges the shards of kubernetes-job.yaml into one report.  Run it when that Job is complete.
apiVersion: batch/v1
kind: Job
metadata:
  name: holdfast-merge
spec:
  # This Job fails if the sweep found a failure, so a retry would not help.
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      securityContext:
        # The group of the image's user, who can then write to the volume.
        fsGroup: 7001
        fsGroupChangePolicy: OnRootMismatch
      containers:
        - name: merge
          image: registry.example.org/holdfast:0.5.0
          env:
            - name: FOLDER
              value: /sweeps/12
          command: ["/bin/sh", "-c"]
          args:
            - exec holdfast-sim merge "$FOLDER" --json "$FOLDER/merged.json"
          volumeMounts:
            - name: sweeps
              mountPath: /sweeps
      volumes:
        - name: sweeps
          persistentVolumeClaim:
            claimName: holdfast-sweeps
