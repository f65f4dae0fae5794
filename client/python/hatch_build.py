"""Generates the stubs from the protos, and the blocking client from the asyncio one.

Every build runs this. Run it as a script before mypy, or to work in the source tree.
"""

import re
import shutil
from importlib import metadata, resources
from pathlib import Path
from typing import Any

from grpc_tools import protoc
from hatchling.builders.hooks.plugin.interface import BuildHookInterface

HERE = Path(__file__).resolve().parent
PROTOS = HERE.parents[1] / "proto/src/main/proto"
PACKAGE = HERE / "src/tideline"

# Besides these words, the two clients differ only in _io_async.py and _io_sync.py.
BLOCKING_FORMS = {
    r"\b(async|await) ": "",
    r"\bAsync(?=Iterator\b)": "",
    r"\bStopAsyncIteration\b": "StopIteration",
    r"\b__a(enter|exit|iter|next)__\b": r"__\1__",
    r"_async\b": "_sync",
}


def generate() -> None:
    for folder in (PACKAGE / "v1", PACKAGE / "_sync"):
        if folder.exists():
            shutil.rmtree(folder)
        folder.mkdir()
    generate_stubs()
    generate_blocking_client()


def generate_stubs() -> None:
    protos = sorted(str(proto) for proto in PROTOS.glob("tideline/v1/*.proto"))
    includes = [f"-I{PROTOS}", f"-I{resources.files('grpc_tools') / '_proto'}"]
    outputs = [f"--python_out={PACKAGE.parent}", f"--pyi_out={PACKAGE.parent}"]
    if protoc.main(["protoc", *includes, *outputs, *protos]) != 0:
        raise RuntimeError(
            f"cannot compile the protos in {PROTOS}; build in a checkout of Tideline"
        )
    (PACKAGE / "v1/__init__.py").touch()


def generate_blocking_client() -> None:
    for source in (PACKAGE / "_async").glob("*.py"):
        text = source.read_text(encoding="utf-8")
        for pattern, replacement in BLOCKING_FORMS.items():
            text = re.sub(pattern, replacement, text)
        header = f"# Generated from _async/{source.name}. Do not edit.\n"
        (PACKAGE / "_sync" / source.name).write_text(header + text, encoding="utf-8")


def requirements() -> list[str]:
    """Stubs refuse to load on a protobuf that is older than their generator."""
    stub = (PACKAGE / "v1/types_pb2.py").read_text(encoding="utf-8")
    [protobuf] = re.findall(r"# Protobuf Python Version: (\S+)", stub)
    return [f"grpcio>={metadata.version('grpcio-tools')}", f"protobuf>={protobuf}"]


class GenerateHook(BuildHookInterface):
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        generate()
        build_data["dependencies"] += requirements()


if __name__ == "__main__":
    generate()
