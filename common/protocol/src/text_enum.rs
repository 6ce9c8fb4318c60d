//! Enums whose variants each have a text.

/// Declares an enum as `Variant = "text"`, with `ALL`, `as_str`, `parse` and `Display`.
#[macro_export]
macro_rules! text_enum {
    ($(#[$meta:meta])* $visibility:vis enum $name:ident {
        $($(#[$variant_meta:meta])* $variant:ident = $text:literal,)*
    }) => {
        $(#[$meta])*
        $visibility enum $name { $($(#[$variant_meta])* $variant,)* }

        impl $name {
            /// The variants, in the order of their declaration.
            pub const ALL: [$name; [$($text),*].len()] = [$($name::$variant),*];

            pub const fn as_str(self) -> &'static str {
                match self { $($name::$variant => $text,)* }
            }

            /// Returns the variant that has this text.
            pub fn parse(text: &str) -> Option<$name> {
                $name::ALL.into_iter().find(|variant| variant.as_str() == text)
            }
        }

        impl ::core::fmt::Display for $name {
            fn fmt(&self, out: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
                out.pad(self.as_str())
            }
        }
    };
}
