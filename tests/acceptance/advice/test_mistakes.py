"""Makes each mistake, does what its message says, and sees that succeed."""

import re

import pytest
from mistakes import MISTAKES


@pytest.mark.parametrize("mistake", MISTAKES, ids=lambda mistake: mistake.step[:70])
def test_the_advice_works(user, mistake):
    for step in mistake.before:
        user.must(step)
    result = user.take(mistake.step)
    assert not result.has_succeeded, result.text
    advice = re.search(mistake.advice, result.text, re.M)
    assert advice, f"{mistake.advice} is not in:\n{result.text}"
    user.must(*(advice.expand(step).replace("AGAIN", mistake.step) for step in mistake.then))
