name: Prepare the container
description: Makes a privileged Debian container with a checkout ready for tests/run -system and -long.

runs:
  using: composite
  steps:
    - name: Trust the checkout, which belongs to another user than the container's
      shell: bash
      run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
    # tests/run gets Nomad, actionlint, moto and SeaweedFS from conda-forge.
    - uses: mamba-org/setup-micromamba@v2
      with:
        micromamba-binary-path: /usr/local/bin/micromamba
    - uses: actions/setup-dotnet@v5
      with:
        dotnet-version: 10.0.x
    # With cgroup v2, a group that has processes cannot give its controllers to the containers below it.
    - name: Move the processes of this container out of its root control group
      shell: bash
      run: |
        cd /sys/fs/cgroup
        [ -e cgroup.controllers ] || exit 0
        mkdir -p init
        for attempt in 1 2 3 4 5; do
          for process in $(cat cgroup.procs); do echo "$process" >init/cgroup.procs 2>/dev/null || true; done
          sed 's/[^ ]*/+&/g' cgroup.controllers >cgroup.subtree_control && exit 0
          echo "Attempt $attempt failed"
        done
        exit 1
