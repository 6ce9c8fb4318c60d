"""Bots whose account may sell stocks short."""

from pathlib import Path

BOT = Path(__file__).with_name("short_bot.py")
FLAGS = ["--stocks", "--symbols", "ACME", "--short-sales"]


def test_a_short_seller_passes_and_the_owner_can_close_its_position(certify):
    options = ["--only", "owner-closes,fill-unreported", "--ask", f"python3 {BOT} view"]
    scenarios = certify(*FLAGS, *options, "--", "python3", BOT)
    assert {scenario["verdict"] for scenario in scenarios} == {"passed"}
    assert "the account's owner closes the short position of 50 ACME" in str(scenarios)
    assert "the bot's view is right" in str(scenarios)


def test_a_short_position_fails_if_the_owner_expects_only_long_ones(certify):
    (calm,) = certify(*FLAGS, "--only", "calm", "--expect", "long", "--", "python3", BOT, status=1)
    assert "sold 50 ACME more than it bought" in calm["evidence"]
