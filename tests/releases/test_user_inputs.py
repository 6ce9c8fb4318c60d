"""Tables, scenario files and configurations give what they gave in the last release, unless that was wrong."""

import json
from pathlib import Path

import pytest
from differences import is_corrected
from releases import RELEASES, read
from user_inputs import names, result_of

# The results that the last release had wrong.
CORRECTED = Path(__file__).with_name("corrected_inputs.json")


@pytest.mark.parametrize("name", names())
def test_an_input_keeps_its_result(binary, name):
    expected = json.loads(read(RELEASES[-1], "inputs.json")).get(name)
    if not expected or is_corrected(RELEASES[-1], name):
        expected = json.loads(CORRECTED.read_text())[name]
    assert result_of(binary, name) == expected
