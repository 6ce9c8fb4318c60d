"""Ed25519 and RSA keys with each Python client."""

import pytest
from binance.exceptions import BinanceAPIException
from clients import ccxt_rest, official_parameters, official_sdk, python_binance_class
from rejections import INVALID_SIGNATURE
from support.commands import run
from support.rest import Admin
from support.spot import PRICE, QUANTITY, limit_order

# Each API key is named after its algorithm.
KEYS = ["ed25519", "RSA"]
ORDER = limit_order("SELL", QUANTITY, PRICE)

pytestmark = pytest.mark.parametrize("key", KEYS)


@pytest.fixture(scope="module")
def private_keys(env, tmp_path_factory):
    """The PEM files of new keys of account A, by API key."""
    folder = tmp_path_factory.mktemp("keys")
    files = {key: folder / f"{key}.pem" for key in KEYS}
    for key, file in files.items():
        run("openssl", "genpkey", "-algorithm", key, "-out", file)
        public_key = run("openssl", "pkey", "-in", file, "-pubout")
        Admin.of_demo(env).call("POST", "accounts/demo-a/keys", {"key": key, "publicKey": public_key})
    return files


def test_ccxt_signs_get_and_post(env, private_keys, key):
    client = ccxt_rest(env, key, private_keys[key].read_text())
    assert "balances" in client.privateGetAccount()
    assert client.privatePostOrderTest(dict(ORDER)) == {}


def test_python_binance_signs_get_and_post(env, private_keys, key):
    client = python_binance_class(env)(key, private_key=private_keys[key])
    assert "balances" in client.get_account()
    assert client.create_test_order(**ORDER) == {}


def test_the_official_sdk_signs_get_and_post(env, private_keys, key, strict_models):
    client = official_sdk(env, key, private_key=str(private_keys[key])).rest_api
    assert client.get_account().data().balances
    assert client.order_test(**official_parameters(ORDER)).data() is not None


def test_the_signature_of_another_key_is_rejected(env, private_keys, key):
    [other] = set(KEYS) - {key}
    client = python_binance_class(env)(key, private_key=private_keys[other])
    with pytest.raises(BinanceAPIException) as error:
        client.get_account()
    assert error.value.status_code == 400
    assert (error.value.code, error.value.message) == INVALID_SIGNATURE


@pytest.mark.anyio
async def test_a_websocket_session_logs_on_subscribes_and_logs_out(env, private_keys, key):
    session = await official_sdk(env, key, private_key=str(private_keys[key])).websocket_api.create_connection()
    logon = (await session.session_logon()).data().result
    assert logon.api_key == key
    assert logon.authorized_since
    subscription = await session.user_data_stream_subscribe()
    assert isinstance(subscription.response.data().result.subscription_id, int)
    status = (await session.session_status()).data().result
    assert (status.api_key, status.user_data_stream) == (key, True)
    assert (await session.account_status()).data().result.balances
    assert (await session.session_logout()).data().result.api_key is None
    await session.close_connection()
