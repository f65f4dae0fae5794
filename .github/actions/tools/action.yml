name: Tools
description: Adds what the scripts of .ci need and do not install themselves, to a Debian image with Node.js.
runs:
  using: composite
  steps:
    - uses: actions/setup-java@v5
      with:
        distribution: temurin
        java-version: "25"
    - uses: stCarolas/setup-maven@v5
      with:
        maven-version: "3.10.3"
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
    # The checkout belongs to the runner's user, and the container runs as root.
    - run: git config --system --add safe.directory '*'
      shell: bash
