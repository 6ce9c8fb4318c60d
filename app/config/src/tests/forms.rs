//! Tests of the accepted spellings of values and encodings of files, and of values that a start cannot apply.

use super::*;
use std::net::SocketAddr;

const INSTRUMENT: &str = "[[instrument]]\nsymbol=\"BTCUSDT\"\nbase=\"BTC\"\nquote=\"USDT\"\n";

#[test]
fn an_address_is_taken_as_it_is_usually_written() {
    #[track_caller]
    fn check(text: &str, expected: Option<&str>) {
        let read = load(None, [], &given(&[("server.listen", text)]));
        let expected = expected.map(|it| it.parse::<SocketAddr>().unwrap());
        assert_eq!(read.ok().map(|config| config.local.listen), expected, "{text}");
    }
    check("8080", Some("127.0.0.1:8080"));
    check("localhost:8080", Some("127.0.0.1:8080"));
    check("[::1]:0", Some("[::1]:0"));
    for text in ["", ":8080", "65536", "localhost", "localhost:", "example.com:80", "+80"] {
        check(text, None);
    }
}

#[test]
fn a_tilde_is_the_home_folder_and_spaces_around_a_variable_do_not_count() {
    let variables = given(&[("OUTCRY_LOG_DURABILITY", " sync\r")]);
    let config = load(None, variables, &given(&[("data.directory", "~/x")])).unwrap();
    assert_eq!(config.local.durability, Durability::Sync);
    assert_eq!(config.local.data_directory, std::env::home_dir().unwrap().join("x"));
}

#[test]
fn a_secret_is_the_same_however_its_file_and_the_configuration_were_saved() {
    let folder = tempfile::tempdir().unwrap();
    let utf16 = |text: &str| -> Vec<u8> {
        format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect()
    };
    let text = "[[account]]\r\nname=\"a\"\r\n[[account.key]]\r\nkey=\"k\"\r\nkind=\"hmac\"\r\n\
                secret_file=\"secret\"\r\n";
    let path = folder.path().join("t.toml");
    for saved in [text.as_bytes().to_vec(), utf16(text), format!("\u{feff}{text}").into_bytes()] {
        std::fs::write(&path, saved).unwrap();
        for secret in
            [b"my secret\r\n".to_vec(), "\u{feff}my secret".into(), utf16("my secret\r\n")]
        {
            std::fs::write(folder.path().join("secret"), &secret).unwrap();
            let config = load(Some(&path), [], &[]).unwrap();
            let terms = config.venue.keys[0].settings.as_ref().unwrap();
            let expected = Material::Secret(node::seal::Secret::new("my secret"));
            assert_eq!(terms.material, expected, "{secret:?}");
        }
    }
}

#[test]
fn a_lower_bound_above_its_upper_one_is_rejected_with_its_line() {
    let filter = |line: &str| parse(&format!("{INSTRUMENT}{line}"), "t.toml").map(|_| ());
    let error = filter("price_filter={min_price=2,max_price=1,tick_size=1}").unwrap_err();
    let expected = "t.toml:5:25: `instrument.BTCUSDT.price_filter.min_price` is above max_price; \
                    allowed: at most the same; an upper bound of 0 is none";
    assert_eq!(error.to_string(), expected);
    assert!(filter("percent_price={multiplier_down=2,multiplier_up=1,avg_price_mins=5}").is_err());
    filter("price_filter={min_price=2,max_price=0,tick_size=1}").unwrap();
    filter("lot_size={min_qty=2,max_qty=2,step_size=1}").unwrap();
}

#[test]
fn invisible_characters_in_a_name_are_rejected() {
    for name in ["al\u{200b}ice", "\u{202e}ecila", "alice\u{feff}"] {
        let error = parse(&format!("[[account]]\nname=\"{name}\""), "t.toml").unwrap_err();
        assert!(error.to_string().contains("\\u{"), "{error}");
    }
    parse("[[account]]\nname=\"älice日本\"", "t.toml").unwrap();
}

#[test]
fn a_key_that_no_request_can_carry_is_rejected() {
    let key =
        "[[account]]\nname=\"a\"\n[[account.key]]\nkey=\"schlüssel\"\nkind=\"hmac\"\nsecret=\"x\"";
    let error = parse(key, "t.toml").unwrap_err().to_string();
    assert!(error.starts_with("t.toml:4:5: schlüssel cannot be sent"), "{error}");
}

#[test]
fn more_rate_limits_of_a_kind_than_are_applied_are_rejected_and_those_that_go_make_room() {
    let limit = |count: u32, limit: u32| {
        format!(
            "[[rate_limit]]\nkind=\"ORDERS\"\ninterval=\"SECOND\"\ncount={count}\nlimit={limit}\n"
        )
    };
    // Two of a kind are there by default.
    let whole = limit(1, 9) + &limit(2, 9);
    let mut exchange = Exchange::started(&whole);
    let error = exchange.plan(&(whole.clone() + &limit(3, 9))).unwrap_err().to_string();
    assert!(error.starts_with("! t.toml:11:1: 5 rate limits of kind ORDERS"), "{error}");
    assert!(Exchange::new().plan(&(whole + &limit(3, 9))).is_err());
    let plan = exchange.plan(&(limit(3, 9) + &limit(1, 0))).unwrap();
    let texts: Vec<&str> = plan.steps.iter().map(|step| &step.text[..1]).collect();
    assert_eq!(texts, ["-", "+"]);
    exchange.start(&plan);
}

#[test]
fn what_the_engine_would_reject_is_reported_with_its_line_and_not_proposed() {
    let plan = Exchange::new().plan(INSTRUMENT).unwrap();
    plan.dry_run(&mut Engine::new()).unwrap();
    // No real file gets this far: the reader checks all of the engine's rules except the venue's limits.
    let mut engine = Engine::new();
    let mut broken = plan;
    broken.steps.iter_mut().for_each(|step| {
        if let Command::DefineInstrument(define) = &mut step.command {
            define.definition.base = define.definition.quote;
        }
    });
    let error = broken.dry_run(&mut engine).unwrap_err().to_string();
    let expected = "! t.toml:1:1: the engine rejects `+ instrument BTCUSDT BTC/USDT TRADING`: the \
                    definition has a value out of range";
    assert_eq!(error, expected);
}

#[test]
fn a_file_of_another_kind_is_named() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("t.toml");
    std::fs::write(&path, "{\"timezone\":\"UTC\",\"symbols\":[]}").unwrap();
    let error = load(Some(&path), [], &[]).unwrap_err().to_string();
    assert!(error.contains("which `outcry instruments import` reads"), "{error}");
}

#[test]
fn a_flag_and_a_variable_take_a_list_as_a_file_writes_it() {
    let flags =
        [("feed.sources", r#"["binance:BTCUSDT", 'bitget:BTCUSDT']"#), ("data.directory", "[1]")];
    let flags = flags.map(|(key, text)| (key.to_owned(), text.to_owned()));
    let variables = [("OUTCRY_THREADS_CORES".to_owned(), "[0]".to_owned())];
    let local = load(None, variables, &flags).unwrap().local;
    assert_eq!(local.feed.sources, ["binance:BTCUSDT", "bitget:BTCUSDT"]);
    assert_eq!(local.cores, [0]);
    assert_eq!(local.data_directory.to_str(), Some("[1]"));
}
