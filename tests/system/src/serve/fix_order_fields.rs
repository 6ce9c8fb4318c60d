//! Tests of the optional fields of orders in standard FIX.

use tempfile::TempDir;

use super::child::Server;
use super::fix_client::{Client, now, value};
use super::fix_standard::{demo, session};

const ORDER: &str = "55=LTCUSDT|54=1|38=2|40=2|44=90";

fn trader() -> (TempDir, Server, Client) {
    let (folder, setting) = demo();
    let server = setting.start();
    let client = session(&server, "FIX_OE", &server.demo_key("A"));
    (folder, server, client)
}

#[test]
fn fields_that_ask_for_nothing_else_are_accepted_in_an_order_a_change_and_a_cancel() {
    let (_folder, _server, mut client) = trader();
    let harmless = [
        "63=1",
        "63=3|64=20270324",
        "386=1|336=DAY|625=TRADING",
        "1=own|78=1|79=own|80=2.0|736=USD",
        "78=1|79=own",
        "167=CS|200=000000|201=0|202=0.00|541=00000000|231=1.0",
        "167=CS|201=1|460=5|461=ESXXXX|228=1|775=0",
        "15=usd|120=USDT|121=Y|544=2",
        "22=8|48=LTCUSDT",
        "110=0.00001|210=2|168=20200101-00:00:00",
        "18=1 E F",
    ];
    for (number, fields) in harmless.into_iter().enumerate() {
        client.send("D", &format!("11=d{number}|{ORDER}|{fields}"));
        client.expect("150=0");
        let changed = ORDER.replace("90", "91");
        client.send("G", &format!("11=g{number}|41=d{number}|{changed}|{fields}"));
        client.expect("150=5");
        client.send("F", &format!("11=f{number}|41=g{number}|{ORDER}|{fields}"));
        client.expect("150=4");
    }
    client.send("D", &format!("11=maker|{ORDER}|18=1 6"));
    client.expect("150=0|18=6");
    client.send("D", &format!("11=whole|{ORDER}|59=4|18=G|110=2"));
    client.expect("150=0");
}

#[test]
fn a_field_that_asks_for_another_order_is_rejected_by_its_tag() {
    let (_folder, _server, mut client) = trader();
    let others = [
        ("65=PR", 65),
        ("63=7", 63),
        ("167=CORP", 167),
        ("167=OOF", 167),
        ("555=1|600=ETHUSDT", 555),
        ("167=OPT|201=0", 167),
        ("201=1", 201),
        ("200=202703", 200),
        ("460=3", 460),
        ("461=DBXXXX", 461),
        ("775=1", 775),
        ("48=BTCUSDT", 48),
        ("120=EUR", 120),
        ("78=1|79=own|736=EUR", 736),
        ("1=own|78=1|79=other", 79),
        ("78=1|79=own|80=1", 80),
        ("110=1", 110),
        ("210=1", 210),
        ("168=21000101-00:00:00", 168),
        ("423=1", 423),
        ("18=1 G", 18),
    ];
    for (fields, tag) in others {
        client.send("D", &format!("11=a|{ORDER}|{fields}"));
        let report = client.expect("150=8|103=11");
        assert!(report.contains(&format!("({tag})")), "{fields}: {report}");
    }
}

#[test]
fn the_second_of_two_changes_in_one_write_builds_on_the_first() {
    const STOP: &str = "55=LTCUSDT|54=1|38=2|40=4|44=120";
    let (_folder, _server, mut client) = trader();
    // The two changes of an order that has 99=110 and 1=old, and what it has after both.
    let cases = [
        ("99=111", "1=new", "99=111|1=new"),
        ("1=new", "99=111", "99=111|1=new"),
        ("1=new", "1=old", "99=110|1=old"),
    ];
    // The fault was a race.
    for (number, (first, second, expected)) in cases.repeat(10).into_iter().enumerate() {
        client.send("D", &format!("11=d{number}|{STOP}|99=110|1=old"));
        let ids = format!("37={}|41=d{number}", value(&client.expect("150=0"), 37));
        let changes = [("a", first), ("b", second)].map(|(name, fields)| {
            client.message("G", &format!("11={name}{number}|{ids}|{STOP}|{fields}"), now())
        });
        client.write(&changes.concat());
        client.expect(&format!("150=5|{first}"));
        client.expect(&format!("150=5|{expected}"));
        client.send("F", &format!("11=f{number}|{ids}|{STOP}"));
        client.expect("150=4");
    }
}
