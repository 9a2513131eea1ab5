//! Renders the schemas as Markdown.

use std::fmt::Write;

use super::schema::{Field, Schema, Usage, type_name};
use crate::{Kind, Shape};

/// Returns a section for each kind, with the attributes of its resource and the further ones of its data source.
#[must_use]
pub fn render_docs(kinds: &[&Kind]) -> String {
    let mut page = String::new();
    for kind in kinds {
        let (mut fields, mut others) =
            (Schema::of_resource(kind).fields, Schema::of_data_source(kind).fields);
        _ = write!(page, "## {}\n\n{}\n\n", type_name(kind), kind.description);
        if kind.is_managed() {
            let id = kind.key.join("/").to_uppercase();
            _ = write!(
                page,
                "Its kind in manifests is `{}`, and its id for an import is `{id}`.\n\n",
                kind.name
            );
        } else {
            page.push_str("It is only a data source.\n\n");
            fields = std::mem::take(&mut others);
        }
        page.push_str("| attribute | type | use | meaning |\n|---|---|---|---|\n");
        add_rows(&mut page, "", &fields);
        others.retain(|other| fields.iter().all(|it| it.name != other.name));
        if !others.is_empty() {
            let names: Vec<_> = others.iter().map(|it| format!("`{}`", it.name)).collect();
            _ = writeln!(page, "\nIts data source also has {}.", names.join(", "));
        }
        page.push('\n');
    }
    page.trim_end().to_owned() + "\n"
}

fn add_rows(page: &mut String, prefix: &str, fields: &[Field]) {
    for Field { name, description, shape, usage, .. } in fields {
        let word = match usage {
            Usage::Required => "required",
            Usage::Optional | Usage::Defaulted => "optional",
            Usage::WriteOnly => "write-only",
            Usage::Computed => "output",
        };
        _ = writeln!(page, "| `{prefix}{name}` | {} | {word} | {description} |", type_word(shape));
        // The manual describes these once.
        if *usage != Usage::WriteOnly && !["timeouts", "template"].contains(&name.as_str()) {
            add_rows(page, &format!("{prefix}{name}."), shape.fields());
        }
    }
}

fn type_word(shape: &Shape<Field>) -> String {
    match shape {
        Shape::Bool => "bool".to_owned(),
        Shape::Number => "number".to_owned(),
        Shape::Text => "string".to_owned(),
        Shape::Bytes => "Base64".to_owned(),
        Shape::List(item) => format!("list of {}", type_word(item)),
        Shape::Map(item) => format!("map of {}", type_word(item)),
        Shape::Object(_) => "object".to_owned(),
    }
}
