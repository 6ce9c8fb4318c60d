use super::*;

fn mbo(ms: u64, order: u64) -> String {
    let time = (MS + ms) * 1_000_000;
    format!(
        "ts_recv,ts_event,sequence,action,side,price,size,order_id,flags\n\
         {time},{time},{order},A,B,4799.25,2,{order},128\n"
    )
}

#[test]
fn parts_of_a_capture_play_by_time_under_the_given_name_up_to_their_damage() {
    let parts = given("part9", mbo(1, 1)).and("part10", mbo(2, 2)).symbol("ES/USD");
    has(&parts.info(), "ESUSD (ES/USD)");
    let all = parts.updates();
    assert_eq!(parts.open().end(), all.last().map(|it| it.time));
    assert_eq!(books(parts.open().listings(), &all)[0].as_ref().unwrap().len(), 2);
    let (good, error) = parts.and("part11", mbo(3, 3).replace("4799", "x")).failure();
    assert_eq!(good, all);
    has(&error, "part11");
}
