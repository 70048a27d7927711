# Runs a sweep as 100 pods that share a volume. When the job is complete, run `netsplit merge parts --out out` there.
# The volume has scenario.toml. Its claim needs the access mode ReadWriteMany, or pods on other nodes wait forever.
apiVersion: batch/v1
kind: Job
metadata:
  name: sweep
spec:
  completionMode: Indexed
  completions: 100
  parallelism: 100
  backoffLimitPerIndex: 3
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: netsplit
          image: registry.example.com/netsplit # your image, with netsplit in its PATH
          workingDir: /sweep
          command: [sh, -c]
          args:
            - netsplit sweep scenario.toml --seeds 0..10000 --jobs 1
              --part $((JOB_COMPLETION_INDEX + 1))/100 --resume --out parts
          resources: { requests: { cpu: 1 } }
          volumeMounts: [{ name: sweep, mountPath: /sweep }]
      volumes:
        - name: sweep
          persistentVolumeClaim: { claimName: sweep }
