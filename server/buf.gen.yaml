# The JSON types of the API, against which the console's scripts are checked.
version: v2
clean: true
inputs:
  - directory: ../proto/src/main/proto
    paths: [../proto/src/main/proto/tideline/v1]
plugins:
  - local: protoc-gen-es
    out: target/console-types
    opt: [target=dts, json_types=true, import_extension=js]
