# What builds, checks and tests the package: micromamba create -y -p DIR -f environment.yml
channels:
  - conda-forge
  - nodefaults
dependencies:
  - python
  - pip
  - grpcio
  - grpcio-tools
  - protobuf
  - h2>=4.4.1,<5
  - hpack
  - hatchling
  - mypy=1.20
  - types-protobuf
  - ruff=0.16
  - pytest
  - gevent
  - gunicorn
  - uvicorn
