import json
import subprocess
from collections.abc import Iterator
from typing import Any

import pytest


@pytest.fixture(scope="session")
def node() -> Iterator[dict[str, Any]]:
    command = ["trestle", "dev", "--json"]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as process:
        try:
            assert process.stdout
            access = json.loads(process.stdout.readline())
            assert access["success"], access["error"]
            yield access
        finally:
            process.terminate()
