//! Types for the parts of an OpenAPI operation that the endpoint tables lack.

use methods::Method;

/// Operations that share a tag.
pub(super) struct Group {
    pub(super) tag: &'static str,
    pub(super) operations: &'static [Operation],
}

pub(super) struct Operation {
    pub(super) method: Method,
    /// `None` if it follows from the method's name.
    id: Option<&'static str>,
    pub(super) summary: &'static str,
    pub(super) body: Body,
    pub(super) own_error: Option<OwnError>,
    pub(super) is_deprecated: bool,
}

/// The body of a successful response. Each text is the name of a schema in `components`.
#[derive(Clone, Copy)]
pub(super) enum Body {
    One(&'static str),
    List(&'static str),
    /// One for a request that names a symbol, and otherwise a list.
    OneOrList(&'static str),
    Either(&'static str, &'static str),
    /// A list of things that this exchange does not have.
    EmptyList,
    /// Every request is rejected.
    Never,
}

/// An error response that only one operation has.
#[derive(Clone, Copy)]
pub(super) struct OwnError {
    pub(super) status: u16,
    /// The name of a response in `components`.
    pub(super) response: &'static str,
    pub(super) description: &'static str,
}

impl Operation {
    pub(super) const fn new(
        method: Method,
        id: &'static str,
        summary: &'static str,
        body: Body,
    ) -> Operation {
        Operation { id: Some(id), ..Operation::named(method, summary, body) }
    }

    /// For a method that has a name in the WebSocket API. `order.place` gets the id `orderPlace`.
    pub(super) const fn named(method: Method, summary: &'static str, body: Body) -> Operation {
        Operation { method, id: None, summary, body, own_error: None, is_deprecated: false }
    }

    /// The `operationId`. Code generators name their functions after it, so it never changes.
    pub(super) fn id(&self) -> String {
        let name = self.id.or(self.method.name()).expect("an operation has an id or a name");
        let mut words = name.split('.');
        let mut id = words.next().unwrap_or_default().to_owned();
        for (initial, rest) in words.map(|word| word.split_at(1)) {
            id.extend([&initial.to_uppercase(), rest]);
        }
        id
    }

    pub(super) const fn with_error(
        self,
        status: u16,
        response: &'static str,
        description: &'static str,
    ) -> Operation {
        Operation { own_error: Some(OwnError { status, response, description }), ..self }
    }

    pub(super) const fn deprecated(self) -> Operation {
        Operation { is_deprecated: true, ..self }
    }
}
