//! The names and the list of an enum's variants, from what `strum` derives.

/// `variants!(Role: as_str, ALL)` defines these items. `as_str` needs `IntoStaticStr`, and `ALL` needs `VariantArray`.
/// The names are part of the API: a renamed variant keeps its old one with `#[strum(serialize)]`.
macro_rules! variants {
    (@as_str) => {
        /// The name in the API and the CLI.
        #[must_use]
        pub fn as_str(self) -> &'static str {
            self.into()
        }
    };
    (@ALL) => {
        /// Every variant, in the order of declaration.
        pub const ALL: [Self; <Self as strum::VariantArray>::VARIANTS.len()] =
            *<Self as strum::VariantArray>::VARIANTS.first_chunk().expect("the lengths are equal");
    };
    ($type:ty: $($item:ident),+) => {
        impl $type { $(variants!(@$item);)+ }
    };
}
pub(crate) use variants;
