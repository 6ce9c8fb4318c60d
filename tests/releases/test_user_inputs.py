"""Tables, scenario files and configurations give what they gave in each release, unless that was wrong."""

import json

import pytest
from differences import is_corrected
from releases import read, since
from user_inputs import names, result_of


@pytest.mark.parametrize("name", names())
def test_an_input_keeps_its_result(binary, name):
    found = result_of(binary, name)
    earlier = {release: json.loads(read(release, "inputs.json")).get(name) for release in since("0.7")}
    valid = {release: result for release, result in earlier.items() if result and not is_corrected(release, name)}
    assert valid
    assert valid == dict.fromkeys(valid, found)
