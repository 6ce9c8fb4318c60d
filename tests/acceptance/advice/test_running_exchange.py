"""Commands find the exchange that is running, whatever its folder."""

import re

import pytest
from support.wait import until

COMMANDS = ["move SOLUSDT -1%", "requests --once", "deposit USDT=1", "fault list", "top --ready"]


@pytest.mark.parametrize("folder", ["feed-data", "'runs/my first'", "../started-here"])
def test_a_stopped_demo_does_not_hide_the_running_one(user, folder):
    user.must("outcry serve --demo", "STOP", f"outcry serve --demo --data {folder}")
    name = folder.strip("'./")
    for command in COMMANDS:
        assert name in user.must(f"outcry {command}")
    assert name in user.must("outcry state --account demo-a")
    assert name in user.must("cd bin; outcry explain 1")


def test_a_command_says_which_of_several_it_took(user):
    user.must("outcry serve --demo", "outcry serve --demo --data second --listen 0")
    printed = user.must("outcry fault add timeout-placed")
    flag = re.search(r"using the exchange in ./outcry-data; for another one, add (.*)", printed)[1]
    assert user.must(f"outcry fault list {flag}") == "no rules\n"
    assert "active" in user.must("outcry fault list --data outcry-data")
    user.must(f"outcry top {flag}")

    user.server.kill()
    user.server.wait()
    assert "second" not in user.must("outcry fault list")


def test_a_cluster_is_found_without_its_first_node(user):
    banner = user.must("outcry cluster --demo --leave-dead --data ../nodes")
    user.must("kill -9 " + re.search(r"node 1 .* process (\d+)", banner)[1])
    until(lambda: "2 of 3" in user.take("outcry cluster status").text, "the loss of the node")
    until(lambda: user.take("outcry deposit USDT=1").has_succeeded, "a leader")
    assert "node-2" in user.must("outcry state --account demo-a")
    user.must("STOP")
