"""The README's first example runs as it is written."""

import re
import subprocess
import sys
from pathlib import Path

README = Path(__file__).parents[1] / "README.md"
ADDRESS = '"localhost:7420"'


def test_the_first_example_prints_what_its_comment_says(address: str) -> None:
    example = re.findall(r"(?s)```python\n(.*?)```", README.read_text("utf-8"))[0]
    [printed] = re.findall(r"print\(.*\)  # (.*)", example)
    assert ADDRESS in example
    program = example.replace(ADDRESS, f'"{address}", timeout=120')

    output = subprocess.check_output([sys.executable, "-c", program], text=True)

    assert output.splitlines() == [printed]
