//! Prints results. Each resource has one list of columns, which serves every format.

mod wrap;

use std::{io::IsTerminal, sync::LazyLock};

use anyhow::Result;
use clap::{Args, ValueEnum};
use comfy_table::{Cell, Color, ContentArrangement, Table, presets};
use proto::field::{resolve_comparable, text_at};
use serde::Serialize;
use serde_json::Value;

use crate::{everywhere::Collector, exit::Exit, when};

/// How results are shown.
#[derive(Args, Clone, Debug)]
pub struct Output {
    /// The output format.
    #[arg(short = 'o', long = "output", global = true, value_enum, default_value_t = Format::Table)]
    pub(crate) format: Format,
    /// Show only these columns, in this order. For table, wide and csv; also columns that only `wide` shows,
    /// and fields as in filters, such as `spec.failover`.
    #[arg(long, global = true, value_delimiter = ',', value_name = "NAME,…")]
    columns: Vec<String>,
    /// Omit the line with the names of the columns.
    #[arg(long, global = true)]
    no_headers: bool,
    /// Set while the command runs for one of several clusters.
    #[arg(skip)]
    pub(crate) collector: Option<Collector>,
    /// The API's message whose fields `--columns` takes too; empty for none.
    #[arg(skip)]
    message: &'static str,
}

/// A format of results.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Format {
    /// Aligned columns.
    Table,
    /// Aligned columns, with more details.
    Wide,
    /// JSON, as the API returns it.
    Json,
    /// YAML, with the same fields.
    Yaml,
    /// JSON, one object per line.
    Ndjson,
    /// All columns, separated by commas.
    Csv,
    /// Only names.
    Name,
    /// VMs, VM groups, networks, firewalls, addresses or standbys as a manifest for `apply -f`.
    Manifest,
    /// Costs as CSV by FOCUS, the format of the FinOps Foundation.
    Focus,
}

/// A column: its header, whether only `-o wide` shows it, and how a cell is formatted.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Column {
    /// The column's name in CSV and for `--columns`. It never changes.
    pub(crate) header: &'static str,
    /// The column's name in tables.
    pub(crate) title: &'static str,
    pub(crate) wide: bool,
    /// Whether tables have it only on request. See [`figure`].
    pub(crate) is_figure: bool,
    /// Whether its cells keep their line breaks.
    pub(crate) is_multiline: bool,
    pub(crate) cell: fn(&Value) -> String,
    /// The path of the field that it shows, if `--columns` names one. `cell` then formats a missing value.
    pub(crate) field: Option<&'static [String]>,
}

impl Column {
    /// Formats its cell. Whatever a column's function returns, no control character reaches a terminal.
    fn text(&self, row: &Value) -> String {
        let value = self.field.map(|path| text_at(row, path)).filter(|text| !text.is_empty());
        let text = value.unwrap_or_else(|| (self.cell)(row));
        if self.is_multiline {
            text.lines().map(plain).collect::<Vec<_>>().join("\n")
        } else {
            plain(&text)
        }
    }

    /// Returns the column for a field of the API's `message`, if it has that.
    fn of_field(name: &str, message: &str) -> Option<Column> {
        let (path, schema) = resolve_comparable(name, message)?;

        // JSON omits `false` and 0.
        let missing: fn(&Value) -> String =
            match (schema["type"].as_str(), schema["format"].as_str()) {
                (Some("boolean"), _) => |_| "false".to_owned(),
                (Some("integer"), _) | (_, Some("uint64" | "int64")) => |_| "0".to_owned(),
                _ => |_| "-".to_owned(),
            };
        Some(Column { field: Some(path.leak()), ..column(name.to_owned().leak(), missing) })
    }

    pub(crate) const fn multiline(self) -> Column {
        Column { is_multiline: true, ..self }
    }

    /// Gives it a better name in tables. `--columns` takes both names.
    pub(crate) const fn titled(self, title: &'static str) -> Column {
        Column { title, ..self }
    }
}

/// Returns a column that every table format shows.
pub(crate) const fn column(header: &'static str, cell: fn(&Value) -> String) -> Column {
    Column {
        header,
        title: header,
        wide: false,
        is_figure: false,
        is_multiline: false,
        cell,
        field: None,
    }
}

/// Returns a column that `-o wide` shows, but not the default table.
pub(crate) const fn wide(header: &'static str, cell: fn(&Value) -> String) -> Column {
    Column {
        header,
        title: header,
        wide: true,
        is_figure: false,
        is_multiline: false,
        cell,
        field: None,
    }
}

/// Returns a column with a bare number, which a spreadsheet can sum. Its header has the unit. Only CSV and `--columns`
/// show it.
pub(crate) const fn figure(header: &'static str, cell: fn(&Value) -> String) -> Column {
    Column {
        header,
        title: header,
        wide: true,
        is_figure: true,
        is_multiline: false,
        cell,
        field: None,
    }
}

/// Formats millionths as a bare number.
pub(crate) fn amount(row: &Value, path: &str) -> String {
    at(row, path).parse().map_or_else(
        |_| "-".to_owned(),
        |micros: u64| format!("{}.{:06}", micros / 1_000_000, micros % 1_000_000),
    )
}

/// Returns the columns, with `header` shown even without `-o wide` if `is_shown`.
pub(crate) fn showing(columns: &[Column], header: &str, is_shown: bool) -> Vec<Column> {
    let is_wide = |it: &Column| it.wide && !(is_shown && it.header == header);
    columns.iter().map(|it| Column { wide: is_wide(it), ..*it }).collect()
}

/// Returns the columns, with each of `headers` shown even without `-o wide` if a row has a value in it.
pub(crate) fn showing_used(
    columns: &[Column],
    headers: &[&str],
    rows: &[impl Serialize],
) -> Vec<Column> {
    let rows: Vec<Value> = rows.iter().flat_map(serde_json::to_value).collect();
    let is_used =
        |it: &Column| headers.contains(&it.header) && rows.iter().any(|row| (it.cell)(row) != "-");
    columns.iter().map(|it| Column { wide: it.wide && !is_used(it), ..*it }).collect()
}

/// Formats a count with its noun: `1 VM`, `2 VMs`.
pub(crate) fn count(count: usize, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

/// Returns the value at a path such as `spec.vcpus`; `-` if it is missing or empty.
pub(crate) fn at(row: &Value, path: &str) -> String {
    let mut value = row;
    for step in path.split('.') {
        value = &value[step];
    }
    match value {
        Value::String(text) if !text.is_empty() => plain(text),
        Value::Bool(_) | Value::Number(_) => value.to_string(),
        Value::String(_) | Value::Null | Value::Array(_) | Value::Object(_) => "-".to_owned(),
    }
}

/// Makes untrusted text a single line without control characters, which a terminal would interpret.
pub(crate) fn plain(text: &str) -> String {
    text.replace(['\n', '\t'], " ").replace(char::is_control, "\u{fffd}")
}

/// Returns a number; `0` if it is missing, since JSON omits zeros.
pub(crate) fn number(row: &Value, path: &str) -> String {
    match at(row, path).as_str() {
        "-" => "0".to_owned(),
        text => text.to_owned(),
    }
}

/// Formats a number of bytes with a unit. JSON has it as a string.
pub(crate) fn bytes(row: &Value, path: &str) -> String {
    indicatif::BinaryBytes(number(row, path).parse().unwrap_or(0)).to_string()
}

/// Formats a number of MiB with a unit; `-` if it is unknown.
pub(crate) fn mib(row: &Value, path: &str) -> String {
    let mib = at(row, path).parse::<u64>();
    mib.map_or_else(|_| "-".to_owned(), |mib| indicatif::BinaryBytes(mib << 20).to_string())
}

/// Formats a boolean. JSON omits `false`.
pub(crate) fn yes_no(row: &Value, field: &str) -> String {
    if row[field] == true { "yes" } else { "no" }.to_owned()
}

/// Formats labels as `key=value,…`; `-` for none.
pub(crate) fn labels(row: &Value) -> String {
    let all = row["labels"].as_object().into_iter().flatten();
    let all = all.map(|(label, value)| format!("{label}={}", value.as_str().unwrap_or_default()));
    match plain(&all.collect::<Vec<_>>().join(",")).as_str() {
        "" => "-".to_owned(),
        labels => labels.to_owned(),
    }
}

/// Formats a map of counts as `kind=N,…`, with what `prefix` returns for a kind before its count; `-` for none.
pub(crate) fn counts(map: &Value, prefix: impl Fn(&str) -> String) -> String {
    let all = map.as_object().into_iter().flatten();
    let all: Vec<_> = all.map(|(kind, count)| format!("{kind}={}{count}", prefix(kind))).collect();
    if all.is_empty() { "-".to_owned() } else { all.join(",") }
}

/// Joins a list of strings; `-` for none.
pub(crate) fn list(row: &Value, path: &str) -> String {
    let texts = row[path].as_array().into_iter().flatten().filter_map(Value::as_str);
    match plain(&texts.collect::<Vec<_>>().join(",")).as_str() {
        "" => "-".to_owned(),
        texts => texts.to_owned(),
    }
}

impl Output {
    /// Returns the options for streaming: one object per line, and the header only the first time.
    pub(crate) fn streaming(&self, is_first: bool) -> Output {
        let format = if self.is_structured() { Format::Ndjson } else { self.format };
        let no_headers = self.no_headers || !is_first;
        Output { format, no_headers, ..self.clone() }
    }

    /// Returns the options for rows that are this message of the API, such as `novacron.v1.Vm`.
    pub(crate) fn of(&self, message: &'static str) -> Output {
        Output { message, ..self.clone() }
    }

    /// Returns the options without `--columns`, for a second table.
    pub(crate) fn with_default_columns(&self) -> Output {
        Output { columns: Vec::new(), ..self.clone() }
    }

    /// Whether the format is a table for people.
    pub(crate) fn is_table(&self) -> bool {
        matches!(self.format, Format::Table | Format::Wide)
    }

    /// Whether a table goes to a terminal. Scripts parse any other table, so its cells must keep their form.
    pub(crate) fn is_terminal_table(&self) -> bool {
        self.is_table() && *IS_TERMINAL
    }

    /// Shows rows.
    pub(crate) fn rows<T: Serialize>(&self, rows: &[T], columns: &[Column]) -> Result<()> {
        let values = rows.iter().map(serde_json::to_value).collect::<Result<Vec<_>, _>>()?;
        if let Some(collector) = &self.collector {
            collector.listing().add(values, columns);
            return Ok(());
        }
        match self.format {
            Format::Table | Format::Wide if values.is_empty() => eprintln!("nothing found"),
            Format::Json => println!("{}", serde_json::to_string_pretty(&values)?),
            Format::Yaml => print!("{}", serde_saphyr::to_string(&values)?),
            Format::Manifest => return Err(no_manifest_error()),
            Format::Focus => return Err(no_focus_error()),
            Format::Table | Format::Wide | Format::Ndjson | Format::Csv | Format::Name => {
                self.lines(&values, columns)?;
            }
        }
        Ok(())
    }

    /// Shows one row.
    pub(crate) fn row<T: Serialize>(&self, row: &T, columns: &[Column]) -> Result<()> {
        let value = serde_json::to_value(row)?;
        match self.format {
            Format::Json => println!("{}", serde_json::to_string_pretty(&value)?),
            Format::Yaml => print!("{}", serde_saphyr::to_string(&value)?),
            Format::Manifest => return Err(no_manifest_error()),
            Format::Focus => return Err(no_focus_error()),
            Format::Table | Format::Wide | Format::Ndjson | Format::Csv | Format::Name => {
                self.lines(&[value], columns)?;
            }
        }
        Ok(())
    }

    /// Shows a second table below an object. Formats for scripts get none, and neither does `--columns`.
    pub(crate) fn details<T: Serialize>(&self, rows: &[T], columns: &[Column]) -> Result<()> {
        if rows.is_empty() || !self.has_details() {
            return Ok(());
        }
        println!();
        self.rows(rows, columns)
    }

    /// Prints text below an object, such as its description, under the same conditions as [`Output::details`].
    pub(crate) fn note(&self, text: &str) {
        if !text.is_empty() && self.has_details() && !self.no_headers {
            println!();
            text.lines().for_each(|line| println!("{}", plain(line)));
        }
    }

    fn has_details(&self) -> bool {
        self.is_table() && self.columns.is_empty() && self.collector.is_none()
    }

    /// Prints the line-based formats.
    fn lines(&self, rows: &[Value], columns: &[Column]) -> Result<()> {
        match self.format {
            Format::Name => rows.iter().for_each(|row| println!("{}", name(row))),
            Format::Ndjson => {
                for row in rows {
                    println!("{}", serde_json::to_string(row)?);
                }
            }
            Format::Csv => {
                let shown = self.shown(columns)?;
                let mut writer = csv::Writer::from_writer(Vec::new());
                if !self.no_headers {
                    writer.write_record(shown.iter().map(|column| column.header))?;
                }
                for row in rows {
                    writer.write_record(
                        shown.iter().map(|column| escape_formula(&column.text(row))),
                    )?;
                }
                print!("{}", String::from_utf8(writer.into_inner()?)?);
            }
            Format::Table
            | Format::Wide
            | Format::Json
            | Format::Yaml
            | Format::Manifest
            | Format::Focus => {
                let width = IS_TERMINAL.then(crossterm::terminal::size).and_then(Result::ok);
                let width = width.map(|(width, _)| width).filter(|width| *width > 0);
                println!("{}", self.table(rows, &self.shown(columns)?, width));
            }
        }
        Ok(())
    }

    /// Returns the columns that the format and `--columns` select.
    fn shown(&self, columns: &[Column]) -> Result<Vec<Column>> {
        if self.columns.is_empty() {
            let is_shown = |column: &&Column| {
                self.format == Format::Csv
                    || !column.is_figure && (self.format == Format::Wide || !column.wide)
            };
            return Ok(columns.iter().filter(is_shown).copied().collect());
        }
        let named = |name: &String| {
            let is_named = |it: &str| it.eq_ignore_ascii_case(name.trim());
            let found = columns.iter().find(|column| is_named(column.header));
            let found = found.or_else(|| columns.iter().find(|column| is_named(column.title)));
            found.copied().or_else(|| Column::of_field(name.trim(), self.message)).ok_or_else(
                || {
                    let heads: Vec<&str> = columns.iter().map(|column| column.title).collect();
                    Exit::Usage(format!(
                        "there is no column {name:?}; use one of {}",
                        heads.join(", ")
                    ))
                },
            )
        };
        Ok(self.columns.iter().map(named).collect::<Result<_, _>>()?)
    }

    /// Renders a table. `width` is that of the terminal; scripts get each row on one line.
    fn table(&self, rows: &[Value], columns: &[Column], width: Option<u16>) -> String {
        let mut table = Table::new();
        table.load_style(presets::NOTHING).set_content_arrangement(ContentArrangement::Disabled);
        if !self.no_headers {
            table.set_header(columns.iter().map(|column| column.title));
        }
        for row in rows {
            table.add_row(columns.iter().map(|column| table_cell(column, row)));
        }
        for column in table.column_iter_mut() {
            column.set_padding((0, 2));
        }
        if let Some(width) = width {
            wrap::prose(&mut table, width);
        }
        table.trim_fmt()
    }
}

/// Whether standard output is a terminal.
static IS_TERMINAL: LazyLock<bool> = LazyLock::new(|| std::io::stdout().is_terminal());

/// Formats an API timestamp: local on a terminal, and unchanged for scripts. Other text is returned unchanged.
pub(crate) fn time_text(text: &str) -> String {
    if *IS_TERMINAL { when::local(text) } else { text.to_owned() }
}

/// Like [`time_text`], but scripts get the local time, without its offset.
pub(crate) fn always_local_time(text: &str) -> String {
    if *IS_TERMINAL { when::local(text) } else { when::local_without_offset(text) }
}

/// Returns a table's cell. On a terminal, a time is local and a status has its colour.
fn table_cell(column: &Column, row: &Value) -> Cell {
    /// The header and field of the times that scripts expect as local times: those of events and prices.
    const LOCAL: [(&str, &str); 2] = [("TIME", "at"), ("SINCE", "ratedAt")];
    let is_local = LOCAL.iter().any(|&(name, key)| column.header == name && row[key].is_string());
    let text = column.text(row);
    let text = if is_local { always_local_time(&text) } else { time_text(&text) };
    let color = match text.as_str() {
        _ if !["PHASE", "STATUS", "STATE"].contains(&column.header) => None,
        _ if std::env::var_os("NO_COLOR").is_some_and(|set| !set.is_empty()) => None,
        "running" | "ready" => Some(Color::Green),
        "failed" | "lost" | "unknown" | "stuck" | "firing" => Some(Color::Red),
        "pending" | "migrating" | "rolled_back" => Some(Color::Yellow),
        _ => None,
    };
    color.into_iter().fold(Cell::new(text), Cell::fg)
}

/// Escapes a cell that a spreadsheet would run as a formula. Any user could put one into a label.
/// Some spreadsheets split lines at `;`, so the text after each `;` is escaped too.
pub(crate) fn escape_formula(cell: &str) -> String {
    let is_number = |text: &str| text.bytes().all(|b| b.is_ascii_digit() || b == b'.');
    let escape = |part: &str| {
        let is_plain = part.strip_prefix('-').is_some_and(is_number);
        // Spreadsheets may trim and unquote a cell before they read it.
        let trimmed = part.trim_start_matches(|c: char| c.is_whitespace() || c == '"');
        match trimmed.starts_with(['=', '+', '-', '@']) && !is_plain {
            true => format!("'{part}"),
            false => part.to_owned(),
        }
    };
    cell.split(';').map(escape).collect::<Vec<_>>().join(";")
}

fn no_manifest_error() -> anyhow::Error {
    let text = "only VMs, VM groups, networks, firewalls, addresses and standbys have a manifest, as in `vm list -o manifest`";
    Exit::Usage(text.to_owned()).into()
}

fn no_focus_error() -> anyhow::Error {
    Exit::Usage("only costs have this format: use `cost list -o focus`".to_owned()).into()
}

pub(crate) fn name(row: &Value) -> String {
    match at(row, "name").as_str() {
        "-" => at(row, "id"),
        name => name.to_owned(),
    }
}

#[cfg(test)]
mod tests;
