"""Generates the stubs from the protos, and the blocking client from the asyncio one.

Every build in a checkout runs this. Run it as a script before mypy, or to work in the source tree.
"""

import re
import shutil
import tempfile
from importlib import metadata, resources
from pathlib import Path
from typing import Any

from grpc_tools import protoc
from hatchling.builders.hooks.plugin.interface import BuildHookInterface
from hatchling.metadata.plugin.interface import MetadataHookInterface

HERE = Path(__file__).resolve().parent
PROTOS = HERE.parents[1] / "proto/src/main/proto"
PACKAGE = HERE / "src/tideline"
IS_SDIST = (HERE / "PKG-INFO").exists()  # It has the generated files, and no protos.

# Besides these words, the two clients differ only in _io_async.py and _io_sync.py.
BLOCKING_FORMS = {
    r"\b(async|await) ": "",
    r"\bAsync(?=Itera(tor|ble)\b)": "",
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
    if not protos:
        raise RuntimeError(f"{PROTOS} has no protos; build in a checkout of Tideline")
    outputs = [f"--python_out={PACKAGE.parent}", f"--pyi_out={PACKAGE.parent}"]
    run_protoc(f"-I{PROTOS}", *outputs, *protos)
    (PACKAGE / "v1/__init__.py").touch()


def run_protoc(*arguments: str) -> None:
    if protoc.main(["protoc", f"-I{resources.files('grpc_tools') / '_proto'}", *arguments]) != 0:
        raise RuntimeError(f"protoc failed with the arguments {arguments}")


def generate_blocking_client() -> None:
    for source in (PACKAGE / "_async").glob("*.py"):
        text = source.read_text(encoding="utf-8")
        for pattern, replacement in BLOCKING_FORMS.items():
            text = re.sub(pattern, replacement, text)
        header = f"# Generated from _async/{source.name}. Do not edit.\n"
        (PACKAGE / "_sync" / source.name).write_text(header + text, encoding="utf-8")


def requirements() -> list[str]:
    """Stubs refuse to load on a protobuf that is older than their generator."""
    with tempfile.TemporaryDirectory() as folder:
        run_protoc(f"--python_out={folder}", "google/protobuf/empty.proto")
        stub = Path(folder, "google/protobuf/empty_pb2.py").read_text(encoding="utf-8")
    [protobuf] = re.findall(r"# Protobuf Python Version: (\S+)", stub)
    grpcio = metadata.version("grpcio-tools")
    # _http2.py extends classes of h2 and hpack, so it needs their present major versions.
    return [f"grpcio>={grpcio}", f"protobuf>={protobuf}", "h2>=4.4.1,<5", "hpack>=4.2,<5"]


class MetadataHook(MetadataHookInterface):
    """Installers such as uv ask for the metadata before anything is built."""

    def update(self, project: dict[str, Any]) -> None:
        project["dependencies"] = requirements()
        if not IS_SDIST:  # Hatchling takes a licence only from this folder.
            shutil.copyfile(HERE.parents[1] / "LICENSE", HERE / "LICENSE")


class GenerateHook(BuildHookInterface):
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        if not IS_SDIST:
            generate()


if __name__ == "__main__":
    generate()
