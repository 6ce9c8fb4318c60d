//! The tables of the schemas. `cargo xtask sbe` writes them as text, which is parsed at first use.
//!
//! ```text
//! enum orderSide u8 { BUY=0 SELL=1 }
//! message 201 TradesResponse - { priceExponent,exponent trades,group16x32,@.. { price,^price time,time } }
//! ```
//!
//! A message has its template id, its name and its FIX message type. A field is its name and then, after commas:
//! its type unless that is `i64`, `?` if it is optional, `^` and its exponent field without the word "exponent",
//! `@` and its JSON path, `#` and its FIX tag, `=` and the JSON value that stands for null.

use std::sync::{Arc, LazyLock};

use crate::additions::{self, Additions};
use crate::error::{Error, FieldError};

/// REST, the WebSocket API and user data.
pub static SPOT: LazyLock<Schema> = LazyLock::new(|| {
    Schema::parse(SchemaId::SPOT, false, include_str!("../tables/spot.txt"), Some(&additions::SPOT))
});
/// Market streams.
pub static STREAMS: LazyLock<Schema> = LazyLock::new(|| {
    Schema::parse(SchemaId::STREAMS, false, include_str!("../tables/streams.txt"), None)
});
/// FIX SBE.
pub static FIX: LazyLock<Schema> = LazyLock::new(|| {
    Schema::parse(SchemaId::FIX, true, include_str!("../tables/fix.txt"), Some(&additions::FIX))
});

/// The id and version of a schema.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SchemaId {
    pub id: u16,
    pub version: u16,
}

impl SchemaId {
    pub const SPOT: SchemaId = SchemaId { id: 3, version: 6 };
    pub const STREAMS: SchemaId = SchemaId { id: 1, version: 0 };
    pub const FIX: SchemaId = SchemaId { id: 1, version: 2 };

    /// The size of a message header outside of FIX SBE.
    pub const HEADER_BYTES: usize = 8;
}

/// The messages of one schema.
#[derive(Debug)]
pub struct Schema {
    pub id: SchemaId,
    /// Whether the header also has a sequence number and a sending time.
    pub(crate) has_fix_header: bool,
    pub templates: Vec<Block>,
}

/// The fields of a message or of a group's entry: first those of fixed size, then groups, then the others.
#[derive(Debug, Default)]
pub struct Block {
    /// The template id; 0 in a group.
    pub id: u16,
    pub name: &'static str,
    /// The MsgType of the same message in tag-value FIX.
    pub msg_type: &'static str,
    /// The bytes of the fields of fixed size.
    pub length: usize,
    /// The same in the previous version.
    pub(crate) previous_length: usize,
    pub fields: Vec<Field>,
}

#[derive(Debug)]
pub struct Field {
    pub name: &'static str,
    /// Its path in JSON. `..` is the enclosing value itself, and `[]` the item at the field's position.
    pub json: &'static str,
    /// The FIX tag, or 0.
    pub tag: u32,
    pub kind: Kind,
    pub is_optional: bool,
    /// The JSON value that stands for null, or the value of a constant.
    pub default: Option<&'static str>,
}

/// The type of a field. Sizes are in bytes.
#[derive(Debug)]
pub enum Kind {
    Integer {
        size: usize,
        is_signed: bool,
    },
    /// Microseconds since 1970.
    Time,
    Exponent,
    /// A mantissa. `exponent` is the [stem](Field::stem) of its exponent field.
    Decimal {
        size: usize,
        exponent: &'static str,
    },
    Float,
    Bool,
    Enum(Arc<Choices>),
    Set(Arc<Choices>),
    /// It takes no bytes.
    Constant,
    Text {
        length_size: usize,
    },
    /// A complete message with its header.
    Message {
        length_size: usize,
    },
    Group {
        length_size: usize,
        count_size: usize,
        entry: Block,
    },
}

/// The values of an enum, or the bits of a set. Each has its JSON name if there is one.
#[derive(Debug)]
pub struct Choices {
    pub size: usize,
    /// The values are characters, and null is 0.
    pub is_char: bool,
    pub values: Vec<(&'static str, u8)>,
    /// The codes that the previous version lacks.
    pub(crate) added: Vec<u8>,
}

impl Choices {
    pub fn code(&self, name: &str) -> Option<u8> {
        self.values.iter().find(|it| it.0 == name).map(|it| it.1)
    }

    pub fn name(&self, code: u8) -> Option<&'static str> {
        self.values.iter().find(|it| it.1 == code).map(|it| it.0)
    }
}

impl Kind {
    /// The bytes that the field takes in its block.
    pub fn size(&self) -> usize {
        match self {
            Kind::Integer { size, .. } | Kind::Decimal { size, .. } => *size,
            Kind::Time => 8,
            Kind::Float => 4,
            Kind::Exponent | Kind::Bool => 1,
            Kind::Enum(choices) | Kind::Set(choices) => choices.size,
            Kind::Constant | Kind::Text { .. } | Kind::Message { .. } | Kind::Group { .. } => 0,
        }
    }

    pub(crate) fn is_signed(&self) -> bool {
        matches!(
            self,
            Kind::Integer { is_signed: true, .. }
                | Kind::Time
                | Kind::Exponent
                | Kind::Decimal { .. }
        )
    }

    /// The number that stands for null in a field of fixed size.
    pub fn null(&self) -> i128 {
        let bits = 8 * self.size();
        match self {
            Kind::Float => crate::float::NULL.into(),
            Kind::Enum(choices) if choices.is_char => 0,
            _ if self.is_signed() => i128::MIN >> (128 - bits),
            _ => (1 << bits) - 1,
        }
    }

    /// Whether a field of fixed size can hold the number as a value other than null.
    pub fn holds(&self, number: i128) -> bool {
        match self {
            Kind::Float | Kind::Enum(_) | Kind::Set(_) => true,
            _ if self.is_signed() => number > self.null() && number <= !self.null(),
            _ => (0..self.null()).contains(&number),
        }
    }
}

impl Field {
    /// The name of an exponent field without the word "exponent".
    pub fn stem(&self) -> &'static str {
        &self.name[..self.name.len().saturating_sub("exponent".len())]
    }

    pub const fn error(&self, problem: FieldError) -> Error {
        Error::Field { name: self.name, tag: self.tag, problem }
    }
}

impl Schema {
    pub fn template(&self, id: u16) -> Result<&Block, Error> {
        self.templates.iter().find(|it| it.id == id).ok_or(Error::Template(id))
    }

    /// # Panics
    /// If the table is invalid. It is part of the program.
    fn parse(
        id: SchemaId,
        has_fix_header: bool,
        table: &'static str,
        additions: Option<&Additions>,
    ) -> Schema {
        let table_version = id.version - u16::from(additions.is_some());
        let Additions { values, fields } =
            additions.unwrap_or(&Additions { values: &[], fields: &[] });
        let lines = table.lines().filter(|line| !line.starts_with("//"));
        let words: Vec<_> = lines.flat_map(str::split_ascii_whitespace).collect();
        let mut parser = Parser { words: words.into_iter(), types: Vec::new() };
        let mut templates = Vec::new();
        while let Some(word) = parser.words.next() {
            match word {
                "schema" => assert_eq!(parser.word(), format!("{}:{table_version}", id.id)),
                "message" => {
                    let (id, name, msg_type) =
                        (number(parser.word()), parser.word(), parser.word());
                    templates.push(Block { id: id as u16, name, msg_type, ..parser.block() });
                }
                _ => parser.choices(word == "set", values),
            }
        }
        for (paths, words) in *fields {
            for path in *paths {
                let block = find_block(&mut templates, path).expect("an addition names a block");
                words.split(' ').for_each(|word| block.add_fixed(parser.field(word)));
            }
        }
        Schema { id, has_fix_header, templates }
    }
}

impl Block {
    fn add_fixed(&mut self, field: Field) {
        let last_fixed = self.fields.iter().rposition(|it| it.kind.size() > 0);
        self.length += field.kind.size();
        self.fields.insert(last_fixed.map_or(0, |it| it + 1), field);
    }
}

fn find_block<'a>(templates: &'a mut [Block], path: &str) -> Option<&'a mut Block> {
    let mut names = path.split('.');
    let id = number(names.next()?) as u16;
    names.try_fold(templates.iter_mut().find(|it| it.id == id)?, |block, name| {
        match &mut block.fields.iter_mut().find(|it| it.name == name)?.kind {
            Kind::Group { entry, .. } => Some(entry),
            _ => None,
        }
    })
}

struct Parser {
    words: std::vec::IntoIter<&'static str>,
    /// Enums and sets: the name, whether it is a set, and the values.
    types: Vec<(&'static str, bool, Arc<Choices>)>,
}

impl Parser {
    fn word(&mut self) -> &'static str {
        self.words.next().expect("an SBE table is complete")
    }

    /// The next word between braces.
    fn item(&mut self) -> Option<&'static str> {
        match self.word() {
            "{" => self.item(),
            "}" => None,
            word => Some(word),
        }
    }

    fn choices(&mut self, is_set: bool, additions: &[(&str, &'static str)]) {
        let (name, encoding) = (self.word(), self.word());
        let is_char = encoding == "char";
        let mut values = Vec::new();
        while let Some((name, code)) = self.item().and_then(|it| it.split_once('=')) {
            values.push((name, if is_char { code.as_bytes()[0] } else { number(code) as u8 }));
        }
        let mut added = Vec::new();
        let words = additions.iter().filter(|it| it.0 == name).flat_map(|it| it.1.split(' '));
        for (name, code) in words.filter_map(|it| it.split_once('=')) {
            values.push((name, number(code) as u8));
            added.push(number(code) as u8);
        }
        let size = if is_char { 1 } else { size(encoding) };
        self.types.push((name, is_set, Arc::new(Choices { size, is_char, values, added })));
    }

    fn block(&mut self) -> Block {
        let mut block = Block::default();
        while let Some(word) = self.item() {
            let field = self.field(word);
            block.length += field.kind.size();
            block.fields.push(field);
        }
        Block { previous_length: block.length, ..block }
    }

    fn field(&mut self, word: &'static str) -> Field {
        let (name, marks) = word.split_once(',').unwrap_or((word, ""));
        let mark = |sign| marks.split(',').find_map(|it| it.strip_prefix(sign));
        let type_name = marks.split(',').find(|it| it.starts_with(char::is_alphabetic));
        let type_name = type_name.unwrap_or("i64");
        let kind = match mark('^') {
            Some(exponent) => Kind::Decimal { size: size(type_name), exponent },
            None => self.kind(type_name),
        };
        let (json, tag) = (mark('@').unwrap_or(name), mark('#').map_or(0, number));
        Field { name, json, tag, kind, is_optional: mark('?').is_some(), default: mark('=') }
    }

    fn kind(&mut self, name: &'static str) -> Kind {
        if let Some((_, is_set, choices)) = self.types.iter().find(|it| it.0 == name) {
            let choices = Arc::clone(choices);
            return if *is_set { Kind::Set(choices) } else { Kind::Enum(choices) };
        }
        if let Some((length, count)) = name.split_once('x').filter(|_| name.starts_with("group")) {
            let (length_size, count_size) = (size(length), size(count));
            return Kind::Group { length_size, count_size, entry: self.block() };
        }
        match name.trim_end_matches(|it: char| it.is_ascii_digit()) {
            "time" => Kind::Time,
            "exponent" => Kind::Exponent,
            "float" => Kind::Float,
            "bool" => Kind::Bool,
            "constant" => Kind::Constant,
            "text" => Kind::Text { length_size: size(name) },
            "message" => Kind::Message { length_size: size(name) },
            letter => Kind::Integer { size: size(name), is_signed: letter == "i" },
        }
    }
}

fn number(digits: &str) -> u32 {
    digits.parse().expect("an SBE table has valid numbers")
}

/// The bytes of a type whose name ends in its bits.
fn size(name: &str) -> usize {
    number(name.trim_start_matches(char::is_alphabetic)) as usize / 8
}
