# What checks and tests tideline.langgraph: micromamba create -y -p DIR -f langgraph.yml
# The frameworks have an environment each, because their conda-forge packages conflict.
channels:
  - conda-forge
  - nodefaults
dependencies:
  - python=3.12
  - pip
  - grpcio
  - grpcio-tools
  - protobuf
  - h2>=4.4.1,<5
  - hpack
  - hatchling
  - mypy=1.20
  - types-protobuf
  - pytest
  - langgraph>=1.1
