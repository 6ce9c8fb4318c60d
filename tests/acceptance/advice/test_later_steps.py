"""A step of the manual leaves nothing behind that spoils a later one."""


def test_a_start_without_a_feed_forgets_the_venues_of_the_last_one(user):
    user.must("outcry serve --demo --feed generated")
    assert "generated-a" in user.must("GET /feed/v1/obi?symbol=BTCUSDT")
    user.must("STOP", "outcry serve --demo")
    assert "generated-a" not in user.must("GET /feed/v1/obi?symbol=BTCUSDT")
    assert "feed" not in user.must("GET /readyz")


def test_the_itch_feed_is_found_with_the_variables_of_an_earlier_demo(user):
    user.must("outcry serve --demo", "STOP", "outcry serve --demo --data second")
    assert "loaded a snapshot" in user.must("outcry itch listen --seconds 5")
