"""Installs the package of each example."""

from test_examples import CLIENTS, FANOUT, LOCKSTEP

for example in CLIENTS + FANOUT + LOCKSTEP:
    example.install()
