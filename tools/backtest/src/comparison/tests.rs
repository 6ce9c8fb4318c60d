//! Comparisons of made-up results.

use super::*;

fn comparison(
    variables: &[&str],
    seeds: usize,
    profit: impl Fn(&[(&str, &str)], u64) -> Option<i64>,
) -> Comparison {
    let variables = Vec::from_iter(variables.iter().map(|text| text.parse().unwrap()));
    let runs = Runs::new(&variables, 7, seeds).unwrap();
    let result = |run| match profit(&runs.values(run), runs.seed(run)) {
        Some(profit) => {
            let total = json!({ "quote": "USDT", "profit": profit.to_string(), "trades": 3 });
            RunResult(json!({ "complete": true, "status": "complete", "total": total }))
        }
        None => RunResult::without_figures("bot-failed", "<script>\u{1b}[2J"),
    };
    let results = (0..runs.count()).map(result).collect();
    Comparison {
        command: "bot".to_owned(),
        recordings: vec!["a.csv".to_owned()],
        results,
        runs,
        changed_files: None,
    }
}

#[test]
fn the_best_median_comes_first_and_a_failed_run_is_a_row() {
    let comparison = comparison(&["A=1,-2,x", "B=u,v"], 3, |values, seed| {
        Some(values[0].1.parse::<i64>().ok()? * seed as i64)
    });
    let rows = comparison.table().rows;
    assert_eq!(rows[0][..5], ["1", "u", "+8.00", "+7.00", "+9.00"]);
    assert_eq!(rows[2][..5], ["-2", "u", "-16.00", "-18.00", "-14.00"]);
    assert_eq!(rows[5].last().unwrap(), "bot-failed in 3 of 3");
    assert_eq!(comparison.csv_rows()[7][..6], ["-2", "u", "7", "complete", "0", "-14"]);
    assert_eq!(comparison.to_json()["runs"][17]["values"], json!({ "A": "x", "B": "v" }));
    assert!(!comparison.is_complete());
    assert_eq!(comparison.html().matches("<script").count(), 1, "only the script of the chart");
    assert!(!comparison.html().contains("<script>") && !comparison.to_string().contains('\u{1b}'));
}

#[test]
fn a_profit_from_impossible_data_is_marked_and_comes_after_the_others() {
    let mut comparison = comparison(&["A=1,900,x,2"], 1, |values, _| values[0].1.parse().ok());
    comparison.results[1].0["hasImpossibleData"] = true.into();
    let rows = comparison.table().rows;
    assert_eq!(Vec::from_iter(rows.iter().map(|row| &*row[0])), ["2", "1", "900", "x"]);
    assert_eq!(rows[2].last().unwrap(), "IMPOSSIBLE DATA");
    let csv = comparison.csv_rows();
    assert_eq!(csv[0].last_chunk().unwrap(), &["impossible_data", "too_large"]);
    assert_eq!(csv[2].last_chunk().unwrap(), &["true", "false"]);
    assert!(comparison.html().contains("<tr class=\"doubtful\"><th scope=\"row\">A=900"));
}

#[test]
fn a_variable_without_any_effect_is_named() {
    let comparison =
        comparison(&["A=1,2", "B=3,4,5", "C=6"], 2, |values, _| values[1].1.parse().ok());
    assert_eq!(comparison.idle_variables(), ["A"]);
}

#[test]
fn bad_variables_are_rejected() {
    for text in ["FAST", "=1", "1A=1", "A B=1", "A=", "A=1,,2", "A=1,1", "SYMBOL=X", "KEY_A=1"] {
        assert!(text.parse::<Variable>().is_err(), "{text}");
    }
    let variable: Variable = " A = 1, 2".parse().unwrap();
    assert_eq!(variable.values, ["1", "2"]);
    assert!(Runs::new(&[variable.clone(), variable.clone()], 0, 1).is_err());
    assert!(Runs::new(&[variable], 0, 5_001).is_err());
}
