//! Connection parameters as libpq reads them: a URL or `key=value` pairs, then the service file, then the
//! `PG*` variables (<https://www.postgresql.org/docs/current/libpq-connect.html>).
//!
//! No error quotes a value: a misplaced password could be in any of them.

use std::collections::BTreeMap;
use std::fmt;
use std::fs;
use std::iter::Peekable;
use std::path::{Path, PathBuf};
use std::str::Chars;

use percent_encoding::percent_decode_str;

/// The parameters that are accepted, and the variable that is the default of each.
const SUPPORTED: &[(&str, Option<&str>)] = &[
    ("host", Some("PGHOST")),
    ("hostaddr", Some("PGHOSTADDR")),
    ("port", Some("PGPORT")),
    ("dbname", Some("PGDATABASE")),
    ("user", Some("PGUSER")),
    ("password", Some("PGPASSWORD")),
    ("passfile", Some("PGPASSFILE")),
    ("service", Some("PGSERVICE")),
    ("options", Some("PGOPTIONS")),
    ("application_name", Some("PGAPPNAME")),
    ("fallback_application_name", None),
    ("connect_timeout", Some("PGCONNECT_TIMEOUT")),
    ("tcp_user_timeout", None),
    ("keepalives", None),
    ("keepalives_idle", None),
    ("keepalives_interval", None),
    ("keepalives_count", None),
    ("keepalives_retries", None),
    ("target_session_attrs", Some("PGTARGETSESSIONATTRS")),
    ("load_balance_hosts", Some("PGLOADBALANCEHOSTS")),
    ("channel_binding", Some("PGCHANNELBINDING")),
    ("sslmode", Some("PGSSLMODE")),
    ("sslnegotiation", Some("PGSSLNEGOTIATION")),
    ("sslrootcert", Some("PGSSLROOTCERT")),
    ("sslcert", Some("PGSSLCERT")),
    ("sslkey", Some("PGSSLKEY")),
    ("sslsni", Some("PGSSLSNI")),
    ("ssl_min_protocol_version", Some("PGSSLMINPROTOCOLVERSION")),
    ("ssl_max_protocol_version", Some("PGSSLMAXPROTOCOLVERSION")),
    ("gssencmode", Some("PGGSSENCMODE")),
    // These have no effect: text is always UTF-8, and there is no TLS compression and no Kerberos.
    ("client_encoding", None),
    ("sslcompression", None),
    ("krbsrvname", None),
    ("gsslib", None),
    ("gssdelegation", None),
];

/// Variables that request a check that is not implemented. They are rejected, never ignored.
const UNSUPPORTED_VARIABLES: [&str; 4] =
    ["PGSSLCRL", "PGSSLCRLDIR", "PGREQUIREPEER", "PGREQUIREAUTH"];

/// Looks up an environment variable.
pub(super) type Environment<'a> = &'a dyn Fn(&str) -> Option<String>;

#[derive(Clone, Default, PartialEq, Eq)]
pub(super) struct Parameters {
    values: BTreeMap<&'static str, String>,
    home: Option<PathBuf>,
}

/// Whether the text is a URL of PostgreSQL, or begins like `key=value` pairs.
pub fn is_connection_string(text: &str) -> bool {
    without_scheme(text).is_some()
        || text.split_once('=').is_some_and(|(key, _)| is_key(key.trim()))
}

fn without_scheme(text: &str) -> Option<&str> {
    text.strip_prefix("postgres://").or_else(|| text.strip_prefix("postgresql://"))
}

fn is_key(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphabetic() || byte == b'_')
}

impl Parameters {
    pub(super) fn parse(text: &str, environment: Environment<'_>) -> Result<Parameters, String> {
        let home = environment("HOME").map(PathBuf::from);
        let mut parameters = Parameters { home, ..Parameters::default() };
        match without_scheme(text) {
            Some(rest) => parameters.read_url(rest)?,
            None => parameters.read_pairs(text)?,
        }
        let variable = |name: &str| environment(name).filter(|value| !value.is_empty());
        let service = parameters.get("service").map(str::to_owned);
        if let Some(service) = service.or_else(|| variable("PGSERVICE")) {
            for (key, value) in parameters.service(&service, &variable)?.values {
                parameters.values.entry(key).or_insert(value);
            }
        }
        for &(key, name) in SUPPORTED {
            if let Some(value) = name.and_then(variable) {
                parameters.values.entry(key).or_insert(value);
            }
        }
        match UNSUPPORTED_VARIABLES.into_iter().find(|name| variable(name).is_some()) {
            Some(name) => Err(format!("the variable {name} is not supported: unset it")),
            None => Ok(parameters),
        }
    }

    /// An empty value counts as none.
    pub(super) fn get(&self, key: &str) -> Option<&str> {
        self.values.get(key).map(String::as_str).filter(|value| !value.is_empty())
    }

    /// The file that a parameter names, or else its default in the home folder if that exists.
    pub(super) fn file(&self, key: &str, default: &str) -> Option<PathBuf> {
        let default = || Some(self.home.as_ref()?.join(default)).filter(|path| path.exists());
        self.get(key).map(PathBuf::from).or_else(default)
    }

    fn set(&mut self, key: &str, value: String) -> Result<(), String> {
        let (key, value) = match (key, value.as_str()) {
            ("ssl", "true") | ("requiressl", "1") => ("sslmode", "require".to_owned()),
            ("requiressl", "0") => ("sslmode", "prefer".to_owned()),
            _ => (key, value),
        };
        let Some(&(key, _)) = SUPPORTED.iter().find(|(known, _)| *known == key) else {
            return Err(match is_key(key) {
                true => format!("the parameter `{key}` is not supported: remove it"),
                false => "a parameter has no valid name: write it as NAME=VALUE".to_owned(),
            });
        };
        self.values.insert(key, value);
        Ok(())
    }

    /// `[user[:password]@][host[:port][,…]][/dbname][?key=value[&…]]`.
    fn read_url(&mut self, text: &str) -> Result<(), String> {
        let (login, rest) = split_login(text);
        let (user, password) = login.split_once(':').unwrap_or((login, ""));
        let (rest, query) = rest.split_once('?').unwrap_or((rest, ""));
        let (servers, dbname) = rest.split_once('/').unwrap_or((rest, ""));
        let servers: Result<Vec<_>, _> = servers.split(',').map(split_port).collect();
        let (hosts, ports): (Vec<&str>, Vec<&str>) = servers?.into_iter().unzip();
        let (hosts, ports) = (hosts.join(","), ports.join(","));
        let parts = [("user", user), ("password", password), ("dbname", dbname)];
        for (key, value) in parts.into_iter().chain([("host", &*hosts), ("port", &*ports)]) {
            if !value.is_empty() {
                self.set(key, decoded(value)?)?;
            }
        }
        for pair in query.split('&').filter(|pair| !pair.is_empty()) {
            let wrong = "a parameter after `?` has no value: write it as NAME=VALUE";
            let (key, value) = pair.split_once('=').ok_or(wrong)?;
            self.set(&decoded(key)?, decoded(value)?)?;
        }
        Ok(())
    }

    /// `key=value key = 'a value'`.
    fn read_pairs(&mut self, text: &str) -> Result<(), String> {
        let mut characters = text.chars().peekable();
        loop {
            skip_spaces(&mut characters);
            if characters.peek().is_none() {
                return Ok(());
            }
            let next = || characters.next_if(|it| *it != '=' && !it.is_whitespace());
            let key: String = std::iter::from_fn(next).collect();
            skip_spaces(&mut characters);
            if characters.next() != Some('=') {
                return Err(
                    "a word has no `=`: put a value with spaces in single quotes".to_owned()
                );
            }
            skip_spaces(&mut characters);
            self.set(&key, read_value(&mut characters)?)?;
        }
    }

    /// The section of this name in the user's service file, or else in the system's.
    fn service(&self, name: &str, variable: Environment<'_>) -> Result<Parameters, String> {
        let own = variable("PGSERVICEFILE").map(PathBuf::from);
        let own = own.or_else(|| Some(self.home.as_ref()?.join(".pg_service.conf")));
        let system = variable("PGSYSCONFDIR").unwrap_or_else(|| "/etc/postgresql-common".into());
        let header = format!("[{name}]");
        for path in own.into_iter().chain([Path::new(&system).join("pg_service.conf")]) {
            let Ok(text) = fs::read_to_string(&path) else { continue };
            let mut lines = text.lines().map(str::trim).skip_while(|line| *line != header);
            if lines.next().is_none() {
                continue;
            }
            let mut section = Parameters::default();
            let lines = lines.take_while(|line| !line.starts_with('['));
            for line in lines.filter(|line| !line.is_empty() && !line.starts_with('#')) {
                let (key, value) = line.split_once('=').unwrap_or_default();
                let set = section.set(key, value.to_owned());
                set.map_err(|cause| format!("{}: {cause}", path.display()))?;
            }
            return Ok(section);
        }
        Err("no readable service file defines this `service`: add it to ~/.pg_service.conf, or set \
             PGSERVICEFILE"
            .to_owned())
    }
}

impl fmt::Debug for Parameters {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.values.keys()).finish()
    }
}

/// The login and what follows its `@`. Unlike libpq's, a password may have a plain `/` or `@` in it.
fn split_login(text: &str) -> (&str, &str) {
    let Some((before, after)) = text.split_once('@') else { return ("", text) };
    let is_in_query = before.split_once('/').is_some_and(|(_, path)| path.contains('?'));
    if is_in_query {
        return ("", text);
    }
    let end = before.len() + 1 + after.find(['/', '?']).unwrap_or(after.len());
    let at = text[..end].rfind('@').unwrap_or(before.len());
    (&text[..at], &text[at + 1..])
}

fn split_port(server: &str) -> Result<(&str, &str), String> {
    let Some(rest) = server.strip_prefix('[') else {
        return Ok(server.split_once(':').unwrap_or((server, "")));
    };
    let parts = rest.split_once("]:").or_else(|| Some((rest.strip_suffix(']')?, "")));
    parts.ok_or_else(|| "an IPv6 address is malformed: write it as [ADDRESS]:PORT".to_owned())
}

fn decoded(text: &str) -> Result<String, String> {
    let text = percent_decode_str(text).decode_utf8();
    Ok(text.map_err(|_| "a part of the URL is not UTF-8: write `%` as %25")?.into_owned())
}

fn skip_spaces(characters: &mut Peekable<Chars<'_>>) {
    while characters.next_if(|it| it.is_whitespace()).is_some() {}
}

fn read_value(characters: &mut Peekable<Chars<'_>>) -> Result<String, String> {
    let is_quoted = characters.next_if_eq(&'\'').is_some();
    let mut value = String::new();
    loop {
        match (characters.next(), is_quoted) {
            (Some('\\'), _) => value.extend(characters.next()),
            (Some('\''), true) | (None, false) => return Ok(value),
            (Some(character), false) if character.is_whitespace() => return Ok(value),
            (Some(character), _) => value.push(character),
            (None, true) => return Err("a quoted value has no end: add the closing `'`".to_owned()),
        }
    }
}

/// The password of the first line of a password file that matches host, port, database and user.
pub(super) fn password_in(file: &str, wanted: [&str; 4]) -> Option<String> {
    file.lines().filter(|line| !line.starts_with('#')).find_map(|line| {
        let mut characters = line.chars();
        let mut field = || {
            let mut field = String::new();
            while let Some(character) = characters.next().filter(|character| *character != ':') {
                field.push(if character == '\\' {
                    characters.next().unwrap_or(character)
                } else {
                    character
                });
            }
            field
        };
        let matches = wanted.into_iter().all(|wanted| ["*", wanted].contains(&field().as_str()));
        matches.then(field)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str, variables: &[(&str, &str)]) -> Result<String, String> {
        let environment = |name: &str| {
            variables.iter().find(|(known, _)| *known == name).map(|(_, value)| value.to_string())
        };
        let values = Parameters::parse(text, &environment)?.values;
        Ok(values.iter().map(|(key, value)| format!("{key}={value};")).collect())
    }

    #[test]
    fn urls_and_pairs_are_read_as_libpq_reads_them() {
        for (text, expected) in [
            ("postgresql://", ""),
            ("postgres://u:p%40ss@h:1/d", "dbname=d;host=h;password=p@ss;port=1;user=u;"),
            ("postgres://u:a/b@h/d", "dbname=d;host=h;password=a/b;user=u;"),
            ("postgres://u:a@b@h", "host=h;password=a@b;user=u;"),
            ("postgres://h/d?user=me@corp&port=2", "dbname=d;host=h;port=2;user=me@corp;"),
            ("postgres://a,[::1]:2/", "host=a,::1;port=,2;"),
            ("postgres://h?host=%2Ftmp&ssl=true", "host=/tmp;sslmode=require;"),
            (r" host = h password='a \'b' user=c\ d ", "host=h;password=a 'b;user=c d;"),
        ] {
            assert!(is_connection_string(text), "{text}");
            assert_eq!(parse(text, &[]).as_deref(), Ok(expected), "{text}");
        }
    }

    #[test]
    fn the_string_wins_over_the_service_file_and_that_over_variables() {
        let file = tempfile::NamedTempFile::new().unwrap();
        fs::write(&file, "[a]\nport=9\n[b]\n# note\nhost=file\nuser=file\n[c]\nport=8\n").unwrap();
        let variables = [
            ("PGSERVICEFILE", file.path().to_str().unwrap()),
            ("PGUSER", "variable"),
            ("PGPASSWORD", "variable"),
        ];
        let found = parse("postgres://string?service=b", &variables).unwrap();
        assert_eq!(found, "host=string;password=variable;service=b;user=file;");
    }

    #[test]
    fn an_error_names_its_cause_and_no_secret() {
        for (text, cause) in [
            ("postgres://u:secret@h?sslcrl=x", "`sslcrl` is not supported"),
            ("postgres://h?password=a&secret", "has no value"),
            ("password=my secret", "single quotes"),
            ("password='secret", "has no end"),
            ("postgres://u:secret@[::1", "IPv6"),
            ("service=secret", "service file"),
        ] {
            let error = parse(text, &[]).unwrap_err();
            assert!(error.contains(cause) && !error.contains("secret"), "{text}: {error}");
        }
        assert!(parse("host=h", &[("PGSSLCRL", "x")]).unwrap_err().contains("PGSSLCRL"));
    }

    #[test]
    fn the_first_matching_line_of_a_password_file_counts() {
        let file = "#h:1:d:u:no\nh:2:*:*:other\n\\:\\:1:*:*:u:six\nh:*:d:u:a\\:b\n*:*:*:u:any\n";
        let password = |wanted| password_in(file, wanted);
        assert_eq!(password(["h", "1", "d", "u"]).as_deref(), Some("a:b"));
        assert_eq!(password(["::1", "1", "d", "u"]).as_deref(), Some("six"));
        assert_eq!(password(["h", "1", "d", "v"]), None);
    }
}
