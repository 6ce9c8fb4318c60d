//! Tests of signed payloads against the examples in Binance's documents.

use gateway_core::testing::signatures::*;

use super::*;

const HMAC_API_KEY: &str = "vmPUZE6mv9SD5VNHk4HlWFsOr6aKE2zvsw0MuIgwCIPy6utIco14y7Ju91duEh8A";

const RSA_API_KEY: &str = "CAvIjXy3F44yW6Pou5k8Dy1swsYDWJZLeoK2r8G4cFDnE9nosRppc2eKc1T8TRTQ";

const RSA_WS_SIGNATURE: &str = "mgOcEY3KTkJCipy8EoOz/V5CNHmhPmFmlWstVaw+0WWUbC25Gp8NMpmF7SQZvdv4k\
    Wn/E8B7FPDBZv0rx1vnXlKTa2JFqFMPHN6fkMYcL2wPSHlXxTAyJsF3dw1S5yHSNFoUBOo6d5CODNBXmR47z5iqxBa0U\
    +GqeoZrBR6qE8BtvSo2lJCreqF50xt2XrFj4aeRdESYaHKrE6CZKMJTqKlcw6u7OQcVV7yKs5DImyaXeFYLTbjouxQgJ\
    gmrKqFPx7sAB+Bd3eAtXLr3o1OAW8gB+CqpGzQbz3pDodixtKODaMbv4wwV/s/3eWF+bd/rxI2B3vFUPwNazZsfltG5y\
    Q==";

const RSA_WS_NOT_ASCII_SIGNATURE: &str = "eP3dFVyeCczU05yaiDD4dKMjZ0CQR+ozMgNozj3D6CHtdSgainbFW7Z\
    Ju2y5O8YsLdXQOTbyfQDoBXesH6/LF9bgsoql/ML4SeQ9gPnzoYVA60Bu7861BNYGWaOkzkIwbDwiGMS5mt9tq6TR0MP\
    xvi6sZWWMG5dtiAASJLp0J0tQiDAO3hwAH2OD2fY7g5ouvly1/dX224Zi9VfAuL/ZgZcFfEusZMIhAQstSS6EjYVp4A4\
    r9o6wpFl3ZDnx4KZSnipd+AE9/46plvEPkVo4wxji68iPg3yEthUEiMBJQMr57PFsVPcuf97VJfXssEidiLUpQ9hMWkR\
    bSkRIhyn4PQ==";

/// The first example of the WebSocket API, in the order of the request.
fn sell_of_ws(api_key: &'static str) -> [(&'static str, &'static str); 10] {
    [
        ("symbol", "BTCUSDT"),
        ("side", "SELL"),
        ("type", "LIMIT"),
        ("timeInForce", "GTC"),
        ("quantity", "0.01000000"),
        ("price", "52000.00"),
        ("recvWindow", "100"),
        ("timestamp", "1645423376532"),
        ("apiKey", api_key),
        ("signature", "------ FILL ME ------"),
    ]
}

/// The second one.
fn buy_of_ws(api_key: &'static str) -> [(&'static str, &'static str); 9] {
    [
        ("symbol", "１２３４５６"),
        ("side", "BUY"),
        ("type", "LIMIT"),
        ("timeInForce", "GTC"),
        ("quantity", "1.00000000"),
        ("price", "0.10000000"),
        ("recvWindow", "5000"),
        ("timestamp", "1645423376532"),
        ("apiKey", api_key),
    ]
}

#[test]
fn websocket_signatures_of_the_documents_are_valid() {
    #[rustfmt::skip]
    let table = [
        (hmac_verifier(), &payload_of_ws(&sell_of_ws(HMAC_API_KEY)),
            "aa1b5712c094bc4e57c05a1a5c1fd8d88dcd628338ea863fec7b88e59fe2db24"),
        (hmac_verifier(), &payload_of_ws(&buy_of_ws(HMAC_API_KEY)),
            "b33892ae8e687c939f4468c6268ddd4c40ac1af18ad19a064864c47bae0752cd"),
        (rsa_verifier(), &payload_of_ws(&sell_of_ws(RSA_API_KEY)), RSA_WS_SIGNATURE),
        (rsa_verifier(), &payload_of_ws(&buy_of_ws(RSA_API_KEY)), RSA_WS_NOT_ASCII_SIGNATURE),
    ];
    for (verifier, payload, signature) in table {
        check_only_valid_for(&verifier, payload, signature);
    }
}

#[test]
fn a_signature_is_removed_wherever_it_occurs() {
    #[rustfmt::skip]
    let table = [
        ("a=1&signature=x", "", "a=1"),
        ("a=1&signature=x&b=2", "", "a=1&b=2"),
        ("signature=x&a=1", "", "a=1"),
        ("signature=x", "", ""),
        ("", "a=1&signature=x", "a=1"),
        ("", "a=1&signature=x&b=2", "a=1&b=2"),
        ("", "signature=x&a=1", "a=1"),
        ("a=1", "b=2&signature=x", "a=1b=2"),
        ("a=1&signature=x", "b=2", "a=1b=2"),
        ("signature=x", "a=1&b=2", "a=1&b=2"),
        ("a=1&b=2", "signature=x", "a=1&b=2"),
        ("a=1&signature=x", "signature=y&b=2", "a=1b=2"),
        ("signature=x&a=1&signature=y", "", "a=1"),
        ("a=%5B%22%2B%22%5D+b&signature=x&B=%2f", "", "a=%5B%22%2B%22%5D+b&B=%2f"),
        ("&&a=1&&signature=x&", "", "&&a=1&&"),
        ("mysignature=1&signature=x&signatures=2", "", "mysignature=1&signatures=2"),
        ("signature=x&signature", "{\"signature\":1}", "signature{\"signature\":1}"),
    ];
    for (query, body, payload) in table {
        let found = payload_of_rest(query, body);
        assert_eq!(found, Some((payload.to_owned(), "x".into())), "{query} | {body}");
    }
}

#[test]
fn without_the_parameter_there_is_no_signature() {
    for (query, body) in [("", ""), ("a=1", "b=2"), ("signature", ""), ("a=signature=x", "")] {
        assert_eq!(payload_of_rest(query, body), None, "{query} | {body}");
    }
}

#[test]
fn a_signature_is_percent_decoded() {
    #[rustfmt::skip]
    let table = [
        ("HZ8HOjiJ1s%2FigS9JA%2Bn7%2B7Ti%2fA%3D%3D", "HZ8HOjiJ1s/igS9JA+n7+7Ti/A=="),
        ("a/b+c==", "a/b+c=="),
        ("%", "%"),
        ("a%2", "a%2"),
        ("a%zzb", "a%zzb"),
        ("a%+1", "a%+1"),
        ("%ff", "%ff"),
        ("%é", "%é"),
        ("", ""),
    ];
    for (sent, decoded) in table {
        let query = format!("signature={sent}");
        let (_, signature) = payload_of_rest(&query, "").unwrap();
        assert_eq!(signature, decoded, "{sent}");
    }
}

#[test]
fn a_signed_rest_request_is_valid_as_sent() {
    let encoded = RSA_REST_SIGNATURE.replace('/', "%2F").replace('+', "%2B").replace('=', "%3D");
    let (symbol, rest) = SELL_REST.split_once('&').unwrap();
    #[rustfmt::skip]
    let table = [
        (format!("{SELL_REST}&signature={encoded}"), String::new()),
        (format!("signature={encoded}&{SELL_REST}"), String::new()),
        (format!("{symbol}&signature={encoded}&{rest}"), String::new()),
        (String::new(), format!("{SELL_REST}&signature={encoded}")),
        (SELL_REST.to_owned(), format!("signature={encoded}")),
    ];
    for (query, body) in table {
        let (payload, signature) = payload_of_rest(&query, &body).unwrap();
        assert!(rsa_verifier().verify(&payload, &signature), "{query} | {body}");
    }
}

#[test]
fn parameters_of_the_websocket_api_are_signed_in_the_order_of_their_names() {
    #[rustfmt::skip]
    let table: [(&[(&str, &str)], &str); 4] = [
        (&[], ""),
        (&[("signature", "x")], ""),
        (&[("timestamp", "1"), ("returnRateLimits", "false"), ("apiKey", "k")],
            "apiKey=k&returnRateLimits=false&timestamp=1"),
        (&[("b", ""), ("signature", "x"), ("a", "[\"A\",\"B\"]")], "a=[\"A\",\"B\"]&b="),
    ];
    for (params, payload) in table {
        assert_eq!(payload_of_ws(params), payload);
    }
}
