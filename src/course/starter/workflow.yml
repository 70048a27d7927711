# Runs the public tests on each push. The variable NETSPLIT_IMAGE of the repository or of its organization names the image of
# the course: see `netsplit guide program-setup`.
name: netsplit
on: [push, workflow_dispatch]
permissions:
  contents: read
jobs:
  grade:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - name: Allow user namespaces
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - name: Run the tests
        env:
          IMAGE: ${{ vars.NETSPLIT_IMAGE }}
        run: |
          docker run --rm --network none --volume "$PWD:/work" \
            --security-opt seccomp=unconfined --security-opt apparmor=unconfined --security-opt systempaths=unconfined \
            "${IMAGE:?set the variable NETSPLIT_IMAGE to the image of the course}" netsplit grade . --junit netsplit.xml
      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() }}
        with:
          name: results
          path: netsplit.xml
