//! The flags with which a command runs in the container of a bot's image.

use std::path::PathBuf;

use clap::Args;
use cli_support::open::path_parser;

/// The path of this program in the container.
pub const MOUNTED_PROGRAM: &str = "/outcry/outcry";

#[derive(Debug, Clone, Default, Args)]
pub struct ImageFlags {
    /// Run the bot in a container of this image, which has no network; the default command is the image's own
    #[arg(long, value_parser = image_name, group = "isolated", help_heading = "Container")]
    pub image: Option<String>,
    /// Pass the words after -- to the image's entry point, as `docker run` does
    #[arg(long, requires = "image", help_heading = "Container")]
    pub use_entrypoint: bool,
    /// Also mount this into the container, as `docker run` does; may be repeated
    #[arg(long, value_name = "SOURCE:TARGET", requires = "image", help_heading = "Container")]
    pub volume: Vec<String>,
    /// Set this variable in the container, or without a value pass it on; may be repeated
    #[arg(long, value_name = "NAME[=VALUE]", requires = "image", help_heading = "Container")]
    pub env: Vec<String>,
    /// Set the variables of this file in the container; may be repeated
    #[arg(long, value_name = "FILE", value_parser = path_parser(), requires = "image", help_heading = "Container")]
    pub env_file: Vec<PathBuf>,
    /// User in the container; default: the image's own
    #[arg(long, value_name = "UID[:GID]", requires = "image", help_heading = "Container")]
    pub user: Option<String>,
    /// Container engine; default: docker, or else podman
    #[arg(long, value_name = "PROGRAM", value_parser = path_parser(), requires = "image")]
    #[arg(help_heading = "Container")]
    pub engine: Option<PathBuf>,
    /// Linux build of outcry for the image's processor; default: this program
    #[arg(long, value_name = "FILE", value_parser = path_parser(), requires = "image", help_heading = "Container")]
    pub linux_program: Option<PathBuf>,
    /// In the container: the flags above, as they were given on the host
    #[arg(long, hide = true, value_name = "TEXT")]
    pub host_flags: Option<String>,
    /// In the container: what followed -- on the host, if the image's entry point runs
    #[arg(long, hide = true, value_name = "TEXT")]
    pub host_command: Option<String>,
}

/// The engine would take a name that begins with a dash for an option.
fn image_name(text: &str) -> Result<String, &'static str> {
    let is_name = !text.is_empty() && !text.starts_with('-');
    is_name.then(|| text.to_owned()).ok_or("expected an image, as in freqtradeorg/freqtrade:stable")
}
