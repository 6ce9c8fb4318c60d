//! The layout of `outcry --help`: commands grouped by task, which clap cannot do by itself.

/// Headings and their commands. A command that is missing here is missing from the help.
pub(crate) const GROUPS: &[(&str, &[&str])] = &[
    ("Run", &["serve", "cluster", "standby", "run"]),
    (
        "Test a bot",
        &["exec", "backtest", "certify", "drill", "market", "feed", "itch", "instruments", "fork"],
    ),
    ("Watch and steer a bot's exchange", &["requests", "move", "deposit", "fault"]),
    ("Inspect", &["explain", "state", "report", "replay", "diff", "bundle", "inspect"]),
    (
        "Operate",
        &[
            "top",
            "config",
            "doctor",
            "load",
            "backup",
            "restore",
            "verify",
            "repair",
            "unarchive",
            "clean",
        ],
    ),
    ("Help", &["docs", "completions"]),
];

/// The help template of the top level. `root` supplies the summaries of the commands.
pub(crate) fn template(root: clap::Command) -> String {
    let (heading, literal) = (root.get_styles().get_header(), root.get_styles().get_literal());
    let width = root.get_subcommands().map(|it| it.get_name().len()).max().unwrap_or(0);
    let mut text = format!(
        "{{about}}\n\n{{usage-heading}} {{usage}}\n\n{heading}Try this first:{heading:#}\n  \
         {literal}outcry serve --demo{literal:#}\n"
    );
    for (title, names) in GROUPS {
        text += &format!("\n{heading}{title}:{heading:#}\n");
        for command in names.iter().filter_map(|name| root.find_subcommand(name)) {
            let (name, about) = (command.get_name(), command.get_about().unwrap_or_default());
            text += &format!("  {literal}{name:width$}{literal:#}  {about}\n");
        }
    }
    text + &format!(
        "\n{heading}Options:{heading:#}\n{{options}}\n\n\
         Run `outcry help <COMMAND>` for the options of a command, and `outcry docs PAGE` for a page of\n\
         the manual that a message cites.\n"
    )
}
